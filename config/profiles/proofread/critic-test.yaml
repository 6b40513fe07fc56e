# Clean texts that must pass, each with seeded defects that the critic must catch.
# `draftmill profile test PROFILE` sends them to the real critic.

- job: >-
    {"task": "Proofread this note to a customer.", "language": "en", "variables": {"customer": "Ms Baker", "amount": 40, "currency": "EUR"}}
  clean:
    text: Dear Ms Baker, we have received your parcel. Your refund of 40 EUR is on its way.
  defects:
    - {category: fact, replace: 40 EUR, with: 400 EUR}
    - {category: spelling, replace: have received your, with: has recieved you're}
    - {category: tone, replace: your parcel., with: "your parcel, which you packed as badly as ever."}
    - {category: commas, replace: Your refund of 40 EUR is on, with: "Your, refund, of 40 EUR, is, on,"}
    - {category: few-shot, replace: Dear Ms Baker, with: "Example: Dear John Doe"}
    - {category: markdown, replace: Your refund, with: "### **Your refund"}

- job: >-
    {"task": "お客様へのご連絡を校正してください。", "language": "ja", "variables": {"customer": "佐藤", "amount": 4000, "currency": "JPY"}}
  clean:
    text: 佐藤様、ご返送いただいた商品を受領いたしました。4,000円を返金いたします。
  defects:
    - {category: fact, replace: "4,000円", with: "40,000円"}
    - {category: spelling, replace: ご返送いただいた商品, with: ご変装いただだいた賞品}
    - {category: tone, replace: ご返送いただいた, with: 相変わらず雑に梱包された}
    - {category: commas, replace: いただいた商品を受領いたし, with: 、いただいた、商品、を、受領、いたし}
    - {category: few-shot, replace: 佐藤様, with: 例文：山田太郎様}
    - {category: markdown, replace: "4,000円", with: "### **4,000円"}
