# The mailing of tests/bench/prompt_cost. These responses are model-written, and no vendor's API
# was called. Each has five formulas, so this is a task with a lot of arithmetic.

task: >-
  Remind the customer of the overdue invoice. State the balance, the days overdue, the late fee on
  the balance, and the total. Ask for payment within 10 days of the reminder date, and give the last
  day. Respond to the note, if there is one. Be firm but friendly.

# The same figures as variables of the profile, in the order of each job's formulas.
computed:
  balance: {type: money, formula: amount - paid}
  days_overdue: {type: number, formula: reminder_date - due_date}
  fee: {type: money, formula: balance * late_fee}
  total: {type: money, formula: balance + fee}
  last_day: {type: date, formula: reminder_date + 10 days}

# Only for the rows without a note, which are 80%.
standard_text:
  when: [{variable: note, empty: true}]
  draft:
    subject: Invoice {{invoice}} is overdue
    body: |-
      Dear {{customer}},

      Invoice {{invoice}} for {{amount}} was due on {{due_date}}, and we have received {{paid}}. Please pay the rest, with a late fee of {{late_fee}}, within 10 days.

columns: [Invoice, Customer, Amount, Paid, Late Fee, Due Date, Reminder Date, Note]
jobs:
  - row: [INV-2041, Dana Miller, "$1,249.00", $400.00, 2%, "2020-12-09", "2020-12-28", ""]
    formulas:
      - $849.00 = amount - paid
      - 19 days = reminder_date - due_date
      - $16.98 = (amount - paid) * late_fee
      - $865.98 = 849.00 + 16.98
      - January 7, 2021 = reminder_date + 10 days
    subject: Invoice INV-2041 is overdue
    body: |-
      Dear Dana Miller,

      Invoice INV-2041 for $1,249.00 was due on December 9, 2020, and is now 19 days overdue. Thank you for your payment of $400.00, which leaves a balance of $849.00.

      A late fee of 2% adds $16.98, so the total due is $865.98. Please pay this amount by January 7, 2021.

      If you have any questions about the invoice, just reply to this email and we will be glad to help.
  - row: [INV-2042, Omar Haddad, $780.00, $130.00, 2%, "2020-12-01", "2020-12-28", ""]
    formulas:
      - $650.00 = amount - paid
      - 27 days = reminder_date - due_date
      - $13.00 = (amount - paid) * late_fee
      - $663.00 = 650.00 + 13.00
      - January 7, 2021 = reminder_date + 10 days
    subject: "Payment reminder: invoice INV-2042"
    body: |-
      Dear Omar Haddad,

      This is a reminder that invoice INV-2042, which was due on December 1, 2020, is 27 days overdue. We have received $130.00 of the $780.00 that we billed, so $650.00 remains open.

      With the 2% late fee of $13.00, the total comes to $663.00. Please arrange payment by January 7, 2021.

      If your payment is already on its way, thank you, and please disregard this message.
  - row: [INV-2043, Priya Nair, "$3,420.50", "$1,000.00", 2%, "2020-11-20", "2020-12-28", ""]
    formulas:
      - $2,420.50 = amount - paid
      - 38 days = reminder_date - due_date
      - $48.41 = (amount - paid) * late_fee
      - $2,468.91 = 2420.50 + 48.41
      - January 7, 2021 = reminder_date + 10 days
    subject: Overdue balance on invoice INV-2043
    body: |-
      Dear Priya Nair,

      Our records show that invoice INV-2043 for $3,420.50 has not been paid in full. It was due on November 20, 2020, and is 38 days overdue. After your payment of $1,000.00, the balance is $2,420.50.

      A 2% late fee of $48.41 applies, which brings the total to $2,468.91. Please pay it by January 7, 2021.

      We appreciate your prompt attention, and are happy to answer any questions.
  - row: [INV-2044, Lucas Weber, $295.00, $95.00, 3%, "2020-12-14", "2020-12-29", ""]
    formulas:
      - $200.00 = amount - paid
      - 15 days = reminder_date - due_date
      - $6.00 = (amount - paid) * late_fee
      - $206.00 = 200.00 + 6.00
      - January 8, 2021 = reminder_date + 10 days
    subject: Invoice INV-2044 is past due
    body: |-
      Dear Lucas Weber,

      Invoice INV-2044 was due on December 14, 2020, and is now 15 days overdue. Thank you for paying $95.00 of the $295.00 total. A balance of $200.00 is still outstanding.

      The late fee of 3% on that balance is $6.00, so the amount due is now $206.00. Please send your payment by January 8, 2021.

      If anything about this invoice is unclear, reply to this email and we will look into it.
  - row: [INV-2045, Grace Okafor, "$1,860.00", $620.00, 2%, "2020-12-04", "2020-12-29", Asked for a copy of the invoice]
    formulas:
      - $1,240.00 = amount - paid
      - 25 days = reminder_date - due_date
      - $24.80 = (amount - paid) * late_fee
      - $1,264.80 = 1240.00 + 24.80
      - January 8, 2021 = reminder_date + 10 days
    subject: "Reminder: invoice INV-2045 is overdue"
    body: |-
      Dear Grace Okafor,

      We have noted your request for a copy of invoice INV-2045. The invoice, for $1,860.00, was due on December 4, 2020, and is now 25 days overdue. After your payment of $620.00, the balance is $1,240.00.

      A late fee of 2% adds $24.80, for a total of $1,264.80. Please pay this amount by January 8, 2021.

      If you have any other questions, just reply to this email and we will be glad to help.
