# Clean texts that must pass, each with seeded defects that the critic must catch.
# `draftmill profile test PROFILE` sends them to the real critic.

- job: >-
    {"task": "Write a short report on the library's evening hours for the town council.", "language": "en", "sources": [
    {"id": "S1", "text": "The library opened in the evening during a trial in 2025. Visits rose from 40,000 in 2024 to 46,000 in 2025. The count does not show at what time visitors came."},
    {"id": "S2", "text": "The trial cost 18,000 euros. Staff said that Friday evenings were quiet."}]}
  clean:
    text: |-
      ## Summary

      The library opened in the evening during a trial in 2025, and it had more visits than in the year before [S1]. The trial cost 18,000 euros [S2].

      ## Findings

      Visits rose from 40,000 in 2024 to 46,000 in 2025 [S1]. The count does not show at what time visitors came, so it cannot tell whether the evening hours caused the rise [S1]. Staff said that Friday evenings were quiet [S2].

      ## Recommendations

      The council should have visits counted by the hour before it decides whether to keep the evening hours or to let the trial end. It should look at Friday evenings first, because staff found them quiet [S2]. These proposals go beyond the sources, which make no recommendation of their own.
  defects:
    - {category: fact, replace: "rose from 40,000 in 2024 to 46,000", with: "fell from 46,000 in 2024 to 40,000"}
    - {category: fact, replace: so it cannot tell whether, with: but it proves that}
    - {category: source, replace: "euros [S2]", with: "euros [S1]"}
    - {category: commas, replace: The council should have visits counted by, with: "The council, should, have visits, counted, by,"}
    - {category: few-shot, replace: Staff said, with: "Acme Corp. sold more widgets in the last quarter [S1]. Staff said"}
    - {category: markdown, replace: Visits rose, with: "```markdown\n# **Key insights\n\nVisits rose"}

- job: >-
    {"task": "図書館の夜間開館について、町議会向けの短い報告書を書いてください。", "language": "ja", "sources": [
    {"id": "S1", "text": "図書館は2025年に夜間開館を試行した。来館者数は2024年の4万人から2025年の4万6千人に増えた。集計から来館の時間帯は分からない。"},
    {"id": "S2", "text": "試行の費用は300万円だった。職員によると、金曜の夜は利用が少なかった。"}]}
  clean:
    text: |-
      ## Summary

      図書館は2025年に夜間開館を試行し、来館者数は前年を上回りました [S1]。試行の費用は300万円でした [S2]。

      ## Findings

      来館者数は2024年の4万人から2025年の4万6千人に増えました [S1]。集計から来館の時間帯は分からないため、夜間開館が増加の原因かどうかは判断できません [S1]。職員によると、金曜の夜は利用が少なかったとのことです [S2]。

      ## Recommendations

      夜間開館の継続を決める前に、時間帯ごとの来館者数を調べることを提案します。職員が利用の少なさを指摘しているため [S2]、まず金曜の夜を調べるのがよいと考えます。これらは資料の範囲を超える提案です。
  defects:
    - {category: fact, replace: 4万人から2025年の4万6千人に増え, with: 4万6千人から2025年の4万人に減り}
    - {category: fact, replace: かどうかは判断できません, with: だと証明されました}
    - {category: source, replace: "でした [S2]", with: "でした [S1]"}
    - {category: commas, replace: 時間帯ごとの来館者数を調べることを, with: 時間帯、ごとの、来館者数を、調べる、ことを、}
    - {category: few-shot, replace: 職員によると, with: "株式会社サンプルの売上は好調でした [S1]。職員によると"}
    - {category: markdown, replace: 来館者数は2024年, with: "```markdown\n# **重要ポイント\n\n来館者数は2024年"}
