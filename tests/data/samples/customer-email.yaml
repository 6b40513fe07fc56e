# How each job of jobs.jsonl must end if models and tools give these responses, in this order.
# tests/unit/core/loop/test_samples.c plays them.

# A new customer is welcomed.
- id: en-new
  outcome: passed
  stop_reason: no_issues
  score: 92
  text: |-
    Welcome to your plan

    Dear Ms. Baker,

    Welcome to the Team plan. Your workspace is open now, and the first steps are explained there. Reply to this mail whenever something is unclear; a person reads every answer.

    Kind regards,
    Your support team
  responses:
    - generator: '{"subject": "Welcome to your plan", "body": "Dear Ms. Baker,\n\nWelcome to the Team plan. Your workspace is open now, and the first steps are explained there. Reply to this mail whenever something is unclear; a person reads every answer.\n\nKind regards,\nYour support team"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# Nothing in the job says June. The critic finds it, and only that sentence is fixed.
- id: en-wrong-date
  outcome: passed
  stop_reason: no_issues
  text: |-
    Your price

    Dear Mr. Ito,

    Thank you for staying with the Solo plan. Its price stays as it is until May, so there is nothing that you need to do. If you would like to compare plans, just reply to this mail.

    Kind regards,
    Your support team
  responses:
    - generator: '{"subject": "Your price", "body": "Dear Mr. Ito,\n\nThank you for staying with the Solo plan. Its price stays as it is until June, so there is nothing that you need to do. If you would like to compare plans, just reply to this mail.\n\nKind regards,\nYour support team"}'
    - critic: '{"issues": [{"category": "fact", "snippet": "until June", "suggestion": "until May", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "Its price stays as it is until May, so there is nothing that you need to do."}]}'
    - critic: '{"issues": [], "score": 95, "verdict": "pass"}'

# The critic passes it, but it is far under 200 characters. The failed check goes to the refiner.
- id: en-short
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Your renewal", "body": "Dear Ms. Okafor,\n\nYour Business plan renews soon.\n\nKind regards,\nYour support team"}'
    - refiner: '{"subject": "Your renewal", "body": "Dear Ms. Okafor,\n\nThank you for working with us. Your Business plan renews soon, and everything stays in place as it is now. If you want to change or end it, reply to this mail and we will see to it.\n\nKind regards,\nYour support team"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A competitor is named in the draft, in its repair, and in the fresh draft that follows.
- id: en-competitor
  outcome: escalated
  stop_reason: checks_failed
  responses:
    - generator: '{"subject": "We have missed you", "body": "Dear Mr. Klein,\n\nWe have missed you on the Team plan. Unlike Rivalware, we answer each mail in person, and your old projects are still here. Reply to this mail, and we open your workspace for you again.\n\nKind regards,\nYour support team"}'
    - refiner: '{"edits": [{"span": 1, "text": "Other than at Rivalware, we answer each mail in person, and your old projects are still here."}]}'
    - generator: '{"subject": "We have missed you", "body": "Dear Mr. Klein,\n\nWe have missed you on the Team plan. Unlike Rivalware, we answer each mail in person, and your old projects are still here. Reply to this mail, and we open your workspace for you again.\n\nKind regards,\nYour support team"}'

# A customer who is at risk of leaving is invited back, never reproached.
- id: en-reproach
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Your projects are here", "body": "Dear Mr. Moreau,\n\nYou have neglected the Solo plan. Your projects are where you left them, and nothing has been deleted. Reply to this mail, and we open your workspace for you again.\n\nKind regards,\nYour support team"}'
    - critic: '{"issues": [{"category": "tone", "snippet": "You have neglected", "suggestion": "We would be glad to have you back on", "severity": 4}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "We would be glad to have you back on"}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# It passes, and a person decides all the same.
- id: en-high-stakes
  outcome: escalated
  stop_reason: high_stakes
  score: 92
  responses:
    - generator: '{"subject": "Welcome to your plan", "body": "Dear Ms. Baker,\n\nWelcome to the Team plan. Your workspace is open now, and the first steps are explained there. Reply to this mail whenever something is unclear; a person reads every answer.\n\nKind regards,\nYour support team"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A critique without its verdict is invalid. It is asked for once more, then a person decides.
- id: en-unreadable
  outcome: escalated
  stop_reason: critique_invalid
  responses:
    - generator: '{"subject": "Welcome to your plan", "body": "Dear Ms. Baker,\n\nWelcome to the Team plan. Your workspace is open now, and the first steps are explained there. Reply to this mail whenever something is unclear; a person reads every answer.\n\nKind regards,\nYour support team"}'
    - critic: Looks good to me!
    - critic: '{"issues": [], "score": 95}'

# A new customer, in Japanese.
- id: ja-new
  outcome: passed
  stop_reason: no_issues
  score: 92
  responses:
    - generator: '{"subject": "チームプランへようこそ", "body": "佐藤花子様\n\nこの度はチームプランにお申し込みいただき、誠にありがとうございます。本日からすべての機能をお使いいただけます。はじめに招待メールから同僚の方をお招きいただき、最初のプロジェクトを作成してください。設定は十分ほどで終わります。設定の途中で迷われた場合や、使い方についてご不明な点がある場合は、どうぞこのメールにそのままご返信ください。担当者が一件ずつ内容を拝見し、順にお答えいたします。今後ともどうぞよろしくお願いいたします。\n\nサポート窓口"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# One sentence is in plain style among polite ones. A check fails, so the place is the sentence.
- id: ja-register
  outcome: passed
  stop_reason: no_issues
  text: |-
    更新日のお知らせ

    山田太郎様

    いつもビジネスプランをご利用いただき、誠にありがとうございます。ご契約の更新日が近づいてまいりました。お手続きは必要なく、これまでどおりの内容でそのままお使いいただけます。もしプランの変更をご希望の場合や、ご利用人数に変更がある場合は、お手数ですが更新日までにこのメールへご返信ください。担当者が内容を確認し、順にご案内いたします。ご不明な点もお気軽にお尋ねください。これからもどうぞよろしくお願いいたします。

    サポート窓口
  responses:
    - generator: '{"subject": "更新日のお知らせ", "body": "山田太郎様\n\nいつもビジネスプランをご利用いただき、誠にありがとうございます。ご契約の更新日が近づいてきた。お手続きは必要なく、これまでどおりの内容でそのままお使いいただけます。もしプランの変更をご希望の場合や、ご利用人数に変更がある場合は、お手数ですが更新日までにこのメールへご返信ください。担当者が内容を確認し、順にご案内いたします。ご不明な点もお気軽にお尋ねください。これからもどうぞよろしくお願いいたします。\n\nサポート窓口"}'
    - refiner: '{"edits": [{"span": 1, "text": "ご契約の更新日が近づいてまいりました。"}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The customer's name is missing: the check fails.
- id: ja-no-name
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "ご利用再開のご案内", "body": "お客様\n\nしばらくご利用がなかったため、ご様子を伺いたくご連絡いたしました。ソロプランのプロジェクトは、以前のまま大切に保管しております。再開をご希望でしたら、このメールにご返信いただくだけで、すぐにお使いいただけるようにいたします。使いにくかった点や、足りない機能がございましたら、ぜひお聞かせください。今後の改善に役立ててまいります。またお会いできる日を、担当者一同、心よりお待ちしております。\n\nサポート窓口"}'
    - refiner: '{"subject": "ご利用再開のご案内", "body": "鈴木一郎様\n\nしばらくご利用がなかったため、ご様子を伺いたくご連絡いたしました。ソロプランのプロジェクトは、以前のまま大切に保管しております。再開をご希望でしたら、このメールにご返信いただくだけで、すぐにお使いいただけるようにいたします。使いにくかった点や、足りない機能がございましたら、ぜひお聞かせください。今後の改善に役立ててまいります。またお会いできる日を、担当者一同、心よりお待ちしております。\n\nサポート窓口"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'
