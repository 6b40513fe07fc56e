"""msk-token.py REGION - prints a token for Amazon MSK with IAM, as kafka.token_command expects it.

It needs `pip install aws-msk-iam-sasl-signer-python`. See ../manual/operations.md.

The role needs these `kafka-cluster:` actions:
  on the cluster   Connect and WriteDataIdempotently
  on the group     DescribeGroup and AlterGroup
  on the topics    DescribeTopic, with ReadData, WriteData or CreateTopic
"""

import json
import sys

from aws_msk_iam_sasl_signer import MSKAuthTokenProvider

if len(sys.argv) != 2:
    sys.exit("usage: msk-token.py REGION")
token, expires_ms = MSKAuthTokenProvider.generate_auth_token(sys.argv[1])
print(json.dumps({"token": token, "expires_at": expires_ms}))
