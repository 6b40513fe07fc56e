"""A pytest plugin that reorders the tests of each file, as the environment variable ORDER says.

ORDER is `reverse` or a seed. A file's order depends only on the seed and its own tests, so a
failure in a shuffled suite can be repeated with that file alone. Files stay together, because each
has its own servers.
"""

import itertools
import os
import random

import pytest


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    order = os.environ.get("ORDER")
    if not order:
        return
    files = [list(tests) for _, tests in itertools.groupby(items, lambda test: test.path)]
    for tests in files:
        if order == "reverse":
            tests.reverse()
        else:
            random.Random(f"{order} {tests[0].path.name}").shuffle(tests)
    items[:] = itertools.chain(*files)
