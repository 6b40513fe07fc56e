# The rules that stand in both C and SQL, with cases on which the two must agree.
# tests/unit/io/db/test_parity.c runs each row through both. A row has the arguments, and then the
# answer. LONG stands for 200 letters.

# job_key() and delivery_key(). Senders deduplicate on these keys, so the answers never change.
delivery_key: # source, id, revision
  - ["", "a", "0", "aebf327fcd8681e2c1c62cba9745ce36"]
  - ["a", "", "0", "5832e1089e652ee7389e78026aa5ec9f"]
  - ["", "A", "0", "9c9787fc944c1d4288d000df8e28b163"]
  - ["", "a ", "0", "602bde7a398dd2657fce2059074cd919"]
  - ["", "a", "1", "3181834f2e7f718d6b93cc1accea803e"]
  - ["ab", "c", "0", "0bff4dcc49c6abe3b950ca26c102ffd6"]
  - ["a", "bc", "0", "873c3bab7cafe767d88e43f9e4f49004"]
  - ["büro-東京", "né-😀", "258", "aa29dca355311dca75147630c092a0be"]
  - ["", "ne\u0301", "0", "89c3323ebfff2650133a9f904b7d288c"]
  - ["a/b", "'\\x00\"\t", "9223372036854775807", "88594b5bd49d5a812234716f644824a8"]
  - ["LONG", "LONGLONG", "4294967296", "eb8cef162355b132bf25cae8f65a1c20"]

# content_clean_batch() and clean_batch_name()
batch_name:
  - ["", ""]
  - [" \t\u3000", ""]
  - ["  May \t\r\n 2027\u00a0", "May 2027"]
  - ["MAY", "MAY"]
  - ["\ufeffm\u00ada\u200by\u202e", "may"]
  - ["a \u200b b", "a b"]
  - ["e\u200b\u0301te\u0301", "été"]
  - ["５月\u3000ﾒｰﾙ", "５月 ﾒｰﾙ"]
  - ["\u1112\u1161\u11ab", "한"]
  - [" LONG  LONG ", "LONG LONG"]

# job_line_corrected_batch() and corrected_batch()
corrections_suffix:
  - ["", ""]
  - [may, may]
  - [may-2, may-2]
  - [may-corrections, may]
  - [may-corrections-2, may]
  - [may-corrections-007, may]
  - [may-corrections-99999999999999999999, may]
  - [may-corrections-corrections, may-corrections]
  - [may-corrections-2-3, may-corrections-2-3]
  - [may-corrections-, may-corrections-]
  - [may-corrections2, may-corrections2]
  - [may-corrections-２, may-corrections-２]
  - [may-Corrections, may-Corrections]
  - ["may-corrections ", "may-corrections "]
  - ["may-corrections\n", "may-corrections\n"]
  - ["-corrections", "-corrections"]
  - ["-corrections-2", "-corrections-2"]
  - ["\n-corrections", "\n"]
  - [五月-corrections, 五月]
  - [LONG-corrections, LONG]

# job_line_source() and campaign_source(). Under `once_per: batch`, every stored job has a batch.
source: # campaign, once_per, batch
  - [null, null, may, null]
  - [null, campaign, null, null]
  - [Renewal, campaign, may, Renewal]
  - [renewal, change, may-corrections, renewal]
  - [renewal, batch, may, renewal/may]
  - [renewal, batch, may-corrections-2, renewal/may]
  - [renewal, batch, "", renewal/]
  - [null, batch, may, /may]
  - ["更新 案内", batch, "a/b ５月", "更新 案内/a/b ５月"]
  - [LONG, batch, LONG, LONG/LONG]

# opt_out_campaign() and campaign_of(), for a profile named "letter"
campaign_of_opt_outs: # campaign, once_per, source
  - [renewal, null, crm, renewal]
  - [更新, batch, 更新/may, 更新]
  - [null, null, CRM, CRM]
  - [null, change, " ", " "]
  - [null, campaign, "", letter]
  - [null, batch, /may, letter]
  - [null, null, LONG, LONG]

# addresses_of_job() and recipients_of()
recipients: # the profile's variables, its send.to, members of the job
  - ['{n: {type: name}}', null, '"variables": {"n": "Ann"}', null]
  - ['{n: {type: name}}', null, '"data_subject": "c-17", "variables": {"n": "Ann"}', null]
  - ['{n: {type: name}}', null, '"data_subject": "A@x.com", "variables": {"n": "Ann"}', A@x.com]
  - ['{n: {type: name}}', desk@x.com, '"variables": {"n": "Ann"}', desk@x.com]
  - ['{e: {type: email}}', '{{e}}', '"variables": {"e": "Ann@X.com"}', Ann@X.com]
  - ['{e: {type: email}}', '{{ e }}', '"variables": {"E": " a@x.com\u3000"}', a@x.com]
  - ['{e: {type: email}}', '{{e}}', '"variables": {"e": "zoë@bücher.de"}', zoë@bücher.de]
  - ['{e: {type: email}}', '{{e}}', '"variables": {"e": "o’neil@x.com"}', o’neil@x.com]
  - ['{e: {type: email, default: d@x.com}}', '{{e}}', '"variables": {"e": ""}', d@x.com]
  # The recipient is not the job's first address.
  - ['{f: {type: email}, e: {type: email}}', '{{e}}',
     '"variables": {"f": "f@x.com", "e": "\u00a0E@x.com\t"}', E@x.com]
  - ['{f: {type: email}, e: {type: email, default: d@x.com}}', '{{e}}',
     '"variables": {"f": "f@x.com"}', d@x.com]
  - ['{f: {type: email}, e: {type: email, default: d@x.com}}', '{{e}}',
     '"variables": {"f": "f@x.com", "e": ""}', d@x.com]
  - ['{f: {type: email}, e: {type: email, default: d@x.com}}', '{{e}}',
     '"variables": {"f": "f@x.com", "e": "NULL"}', d@x.com]
  - ['{f: {type: email}, e: {type: email}}', '{{e}}',
     '"variables": {"f": "f@x.com", "e": "\u2003e@x.com\u202f"}', e@x.com]
  # Lists.
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": ["b@x.com", "a@x.com"]}', a@x.com b@x.com]
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": "a@x.com; b@x.com、c@x.com"}', a@x.com b@x.com c@x.com]
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": ["a@x.com", "A@X.com", "b@x.com"]}', a@x.com b@x.com]
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": ["A@X.com", "a@x.com", "b@x.com"]}', A@X.com b@x.com]
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": ["straße@x.de", "strasse@x.de"]}', strasse@x.de straße@x.de]
  - ['{o: {type: list, items: {n: {type: name}, e: {type: email}}}}', '{{o.e}}',
     '"variables": {"o": [{"n": "A", "e": "a@x.com"}, {"n": "B", "E": "b@x.com"}]}',
     a@x.com b@x.com]
  - ['{e: {type: list, items: {type: email}}}', '{{e}}',
     '"variables": {"e": ["a@x.com", "a@x.com", "b@x.com"]}', a@x.com b@x.com]
  - ['{o: {type: list, items: {n: {type: name}, e: {type: email, default: d@x.com}}}}', '{{o.e}}',
     '"variables": {"o": [{"n": "A", "e": "a@x.com"}, {"n": "B"}]}', a@x.com d@x.com]
  - ['{o: {type: list, items: {n: {type: name}, e: {type: email, default: d@x.com}}}}', '{{o.e}}',
     '"variables": {"o": [{"n": "A", "e": ""}, {"n": "B", "e": "NULL"}]}', d@x.com]
  - ['{e: {type: list, items: {type: email, default: d@x.com}}}', '{{e}}',
     '"variables": {"e": ["a@x.com", "", "b@x.com"]}', a@x.com b@x.com d@x.com]

# addresses_add() and fold_case(), by which count_addresses() groups
distinct_addresses: # two addresses
  - [a@x.com, b@x.com, "2"]
  - [a@x.com, A@X.COM, "1"]
  - [émile@x.fr, ÉMILE@x.fr, "1"]
  - [émile@x.fr, "e\u0301mile@x.fr", "1"]
  - [émile@x.fr, emile@x.fr, "2"]
  - [straße@x.de, STRASSE@x.de, "1"]
  - [οδός@x.gr, ΟΔΌΣ@x.gr, "1"]
  - [İpek@x.com, ipek@x.com, "1"]
  - [ılgın@x.com, ILGIN@x.com, "1"]
  - [ａ@x.com, a@x.com, "2"]
  - [o’neil@x.com, "o'neil@x.com", "2"]
  - [LONGa@x.com, LONGA@x.com, "1"]

# figure_origin() and v_figure. A figure is `numbered` if the critic is asked about it, which then
# finds it `supported` or `refuted`. An edit has `kept` it if the draft has it too.
figure_origin: # draft or edit, the source, what is known
  - [draft, amount, "", copied]
  - [draft, 金額, "", copied]
  - [draft, Reviewer, "", copied]
  - [draft, "", "", copied]
  - [draft, reviewer, "", confirmed]
  - [draft, amount, failed, failed]
  - [draft, null, "", failed]
  - [draft, null, formula, failed]
  - [draft, null, numbered, unverified]
  - [draft, null, numbered supported, accepted]
  - [draft, null, numbered refuted, rejected]
  - [draft, null, numbered formula, computed]
  - [draft, null, numbered formula supported, computed]
  - [draft, null, numbered formula refuted, rejected]
  - [draft, null, numbered proposed supported, proposed]
  - [draft, null, numbered proposed refuted, rejected]
  - [edit, amount, "", copied]
  - [edit, null, "", added]
  - [edit, null, confirmed, added]
  - [edit, null, doubtful, added]
  - [edit, null, doubtful confirmed, confirmed]
  - [edit, null, formula, computed]
  - [edit, null, kept, unverified]
  - [edit, null, kept supported, accepted]
  - [edit, null, kept refuted, rejected]
  - [edit, null, kept refuted doubtful confirmed, confirmed]

# put_last_error() and last_error(), for the model or tool "m"
last_error: # stop reason, role, class, HTTP status, message
  - [request_failed, critic, server_error, "503", "過負荷 \"x\"\n",
     '{"role": "critic", "class": "server_error", "model": "m", "message": "過負荷 \"x\"\n", "http_status": 503}']
  - [request_failed, tool, crashed, null, " ",
     '{"role": "tool", "tool": "m", "class": "crashed", "message": " "}']
  - [request_too_large, generator, too_large, "413", "",
     '{"role": "generator", "class": "too_large", "model": "m", "http_status": 413}']
  - [budget, refiner, timeout, null, null, '{"role": "refiner", "class": "timeout", "model": "m"}']
  - [timeout, critic, timeout, null, LONG,
     '{"role": "critic", "class": "timeout", "model": "m", "message": "LONG"}']
  - [expired, critic, timeout, null, null, '{"role": "critic", "class": "timeout", "model": "m"}']
  - [timeout, critic, null, null, null, null]
  - [max_iterations, critic, server_error, "503", down, null]
  - [no_issues, critic, server_error, "503", down, null]

# login_of() in the web UI and with_login(), for a person named Ann
login:
  - [ann, Ann (ann)]
  - [draftmill, Ann]
  - [draftmill_reviewer, Ann]
  - [Draftmill, Ann (Draftmill)]
  - [" draftmill", Ann ( draftmill)]
  - [杏, Ann (杏)]
  - [null, Ann]
