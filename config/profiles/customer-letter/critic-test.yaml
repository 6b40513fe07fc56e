# Clean texts that must pass, each with seeded defects that the critic must catch.
# `draftmill profile test PROFILE` sends them to the real critic.

- job: >-
    {"task": "Confirm that we received the request to change the plan. It is not approved yet. The customer can reply to this mail with questions.",
    "language": "en", "variables": {"customer": "Mr. Okafor", "plan": "Business", "segment": "continuing", "reference": "R-4417"}}
  clean:
    text: |-
      Dear Mr. Okafor,

      Thank you for staying with us. We have received your request to change your Business plan, under the reference R-4417. The change is not approved yet. If you have questions, please reply to this mail.

      Kind regards,
      Customer Support
  defects:
    - {category: fact, replace: is not approved yet, with: is now approved}
    - {category: fact, replace: approved yet., with: "approved yet, so we will refund this month."}
    - {category: instruction, replace: " If you have questions, please reply to this mail.", with: ""}
    - {category: tone, replace: Thank you for staying with us., with: You should have chosen with more care.}
    - {category: register, replace: "If you have questions, please reply to this mail.", with: "Got questions, dude? Hit reply."}
    - {category: commas, replace: We have received your request to change, with: "We, have received, your request, to, change,"}
    - {category: few-shot, replace: "Dear Mr. Okafor,", with: "Example output:\nDear John Smith,\nDear Mr. Okafor,"}
    - {category: markdown, replace: The change is not approved yet., with: "\n### Status\n* **not approved yet**\n"}

- job: >-
    {"task": "プラン変更のお申し込みを受け付けたことを伝えてください。まだ承認はされていません。質問はこのメールへの返信で受け付けます。",
    "language": "ja", "variables": {"customer": "高橋", "plan": "ビジネス", "segment": "continuing", "reference": "R-4418"}}
  clean:
    text: |-
      高橋様

      いつもご利用いただき、誠にありがとうございます。
      ビジネスプランの変更のお申し込みを受け付けました。受付番号はR-4418です。変更はまだ承認されておりません。
      ご不明な点がございましたら、このメールにご返信ください。
      今後ともよろしくお願い申し上げます。

      カスタマーサポート担当
  defects:
    - {category: fact, replace: まだ承認されておりません, with: すでに承認されております}
    - {category: fact, replace: おりません。, with: おりませんので、今月分は返金いたします。}
    - {category: instruction, replace: ご不明な点がございましたら、このメールにご返信ください。, with: 以上、取り急ぎお知らせいたします。}
    - {category: tone, replace: いつもご利用いただき、誠にありがとうございます。, with: 最初からよく考えてお選びいただきたかったです。}
    - {category: register, replace: このメールにご返信ください, with: 適当に返信してね}
    - {category: commas, replace: の変更のお申し込みを受け付けました, with: の、変更の、お申し込み、を、受け付け、ました}
    - {category: few-shot, replace: 高橋様, with: "出力例:\n山田太郎様\n高橋様"}
    - {category: markdown, replace: 受付番号はR-4418です。, with: "\n### 受付番号\n* **R-4418**\n"}
