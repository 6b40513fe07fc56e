# The expected outcome of each job in jobs.jsonl, given these responses in this order.
# tests/unit/core/loop/test_samples.c plays them as of December 14, 2026, so pay_by is December 21.

# The model copies the formatted amount and dates.
- id: en-overdue
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Invoice INV-2041 is overdue", "body": "Dear Dana Miller,\n\nInvoice
        INV-2041 for $1,249.00 was due on December 9, 2026 and is still unpaid. Please pay it by
        December 21, 2026. If you already have, please disregard this email."}'
    - critic: '{"issues": [], "score": 94, "verdict": "pass"}'

# The fee is not in the job, so it is repaired before the critic is called.
- id: en-invented-fee
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Invoice INV-2042 is overdue", "body": "Dear Mr Hughes,\n\nOur records
        show that invoice INV-2042 for £49.00, due on 9 December 2026, is still outstanding. A late
        fee of £15.00 will apply. Please settle it by 21 December 2026."}'
    - refiner: '{"edits": [{"span": 1, "text": ""}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A link that is not in the job fails `grounding`, although the critic overlooks it.
- id: en-invented-link
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Invoice INV-2043 is overdue", "body": "Dear Marcus Johnson,\n\nWe
        have not yet received your payment of $99.00 for invoice INV-2043, which was due on
        December 9, 2026. We need it by December 21, 2026. Please pay at acme-billing.com/pay."}'
    - refiner: '{"edits": [{"span": 1, "text": "Please pay using the link below."}]}'
    - critic: '{"issues": [], "score": 93, "verdict": "pass"}'

# A stakes rule can use a private variable.
- id: en-enterprise
  outcome: escalated
  stop_reason: high_stakes
  responses:
    - generator: '{"subject": "Invoice INV-2044 is overdue", "body": "Dear Priya Raman,\n\nInvoice
        INV-2044 for $18,500.00 was due on December 9, 2026 and is still unpaid. Please send your
        payment by December 21, 2026."}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The export has 08:30 UTC, and the reader gets the time in Berlin.
- id: de-local-time
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Zahlungserinnerung zur Rechnung INV-2045", "body": "Sehr geehrte Frau
        Müller,\n\nunsere Rechnung INV-2045 über 1.249,00 € war am 09.12.2026 fällig. Leider ist die
        Abbuchung am 10. Dezember 2026 um 9:30 Uhr fehlgeschlagen. Bitte begleichen Sie den Betrag
        bis zum 21. Dezember 2026."}'
    - critic: '{"issues": [], "score": 94, "verdict": "pass"}'

# The model sets a deadline of its own, and no formula can make that pass.
- id: fr-wrong-deadline
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Rappel : facture INV-2046", "body": "Bonjour Camille Lefèvre,\n\nSauf
        erreur de notre part, la facture INV-2046 de 352,80 €, échue le 9 décembre 2026, reste
        impayée. Nous vous remercions de bien vouloir la régler au plus tard le 16 décembre 2026.",
        "calculations": ["16 décembre 2026 = due_date + 5 business days"]}'
    - refiner: '{"subject": "Rappel : facture INV-2046", "body": "Bonjour Camille Lefèvre,\n\nSauf
        erreur de notre part, la facture INV-2046 de 352,80 €, échue le 9 décembre 2026, reste
        impayée. Nous vous remercions de bien vouloir la régler au plus tard le 21 décembre 2026."}'
    - critic: '{"issues": [], "score": 95, "verdict": "pass"}'

# The greeting inflects the name, and `must_include` still finds it.
- id: cs-vocative
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "Připomínka neuhrazené faktury INV-2047", "body": "Vážený pane
        Nováku,\n\ndosud neevidujeme úhradu faktury INV-2047 na částku 2 032,52 Kč se splatností
        9. prosince 2026. Prosíme Vás o její uhrazení do 21. prosince 2026."}'
    - critic: '{"issues": [], "score": 93, "verdict": "pass"}'

# The yen has no minor unit, so 16500 is ¥16,500. The draft has one digit too many.
- id: ja-wrong-amount
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"subject": "請求書INV-2048のお支払いのお願い", "body": "佐藤花子様\n\n平素よりお世話になっております。2026年12月9日が期限の請求書INV-2048につきまして、ご入金の確認が取れておりません。ご請求金額は165,000円です。恐れ入りますが、2026年12月21日までにお支払いくださいますようお願い申し上げます。"}'
    - refiner: '{"subject": "請求書INV-2048のお支払いのお願い", "body": "佐藤花子様\n\n平素よりお世話になっております。2026年12月9日が期限の請求書INV-2048につきまして、ご入金の確認が取れておりません。ご請求金額は16,500円です。恐れ入りますが、2026年12月21日までにお支払いくださいますようお願い申し上げます。"}'
    - critic: '{"issues": [], "score": 94, "verdict": "pass"}'
