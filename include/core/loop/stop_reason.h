/*
 * core/loop/stop_reason.h - the list of all reasons for which a job can end.
 *
 * `migrate` fills the SQL table stop_reason from it. `scripts/checks/outcomes --write` copies it
 * into the review reference and the schemas of the events.
 */
#ifndef LOOP_STOP_REASON_H
#define LOOP_STOP_REASON_H

#include "base/core/arena.h"

#define OUTCOMES(X)                                                                                \
	X(passed)    /* the checks and the critic accepted the text */                             \
	X(direct)    /* the checks accepted it, and no critic was required */                      \
	X(escalated) /* the job needs review */                                                    \
	X(failed)    /* the job was stopped externally */

/*
 * Each row has a reason, its outcome, and a description in English and Japanese. If two reasons
 * apply, the earlier one wins. The worker reports `expired` and the reasons after it through a
 * `stopped` input; the loop determines all others.
 *
 * Only version 0.1.0 ended jobs with `contradiction` and `not_converging`. Its rows keep them.
 */
/* clang-format off */
#define STOP_REASONS(X) \
	X(no_issues, passed, \
	  "the critic found nothing to fix, and no hard check failed", \
	  "批評者は直すべき点を見つけず、必須チェックに不合格はありません") \
	X(confidence_gate, direct, \
	  "the stakes are low, the generator was confident, and no check failed", \
	  "重要度が低く、生成側の確信度が高く、チェックに不合格がないため、批評は省かれました") \
	X(oneshot, direct, \
	  "no hard check failed, and oneshot mode does not use a critic", \
	  "oneshot モード: 必須チェックに不合格はなく、批評は行いません") \
	X(checks_passed, direct, \
	  "no hard check failed after any repairs, and repair mode does not use a critic", \
	  "repair モード: 必要な修復の後、必須チェックに不合格はなく、批評は行いません") \
	X(standard_text, direct, \
	  "the job got the profile's standard text, which passed the checks", \
	  "プロファイルの標準文を使い、チェックに合格しました") \
	X(kept, direct, \
	  "the draft of an earlier revision was kept, and it still passes the checks", \
	  "前の版の本文を引き継ぎ、チェックにも引き続き合格しました") \
	X(passages_dropped, escalated, \
	  "the draft passed, but not all passages that bear on the task fit into the prompts", \
	  "合格しましたが、依頼に関係する資料の一部がプロンプトに収まりませんでした") \
	X(changes_requested, escalated, \
	  "a reviewer requested changes, and the revised draft passed", \
	  "差し戻しを受けて修正し、合格しました") \
	X(referred, escalated, \
	  "the generator asked for a person to decide whether this draft should go out at all", \
	  "この文面は送るべきでない可能性があるため、生成側が人の判断を求めました") \
	X(spot_check_failed, escalated, \
	  "a person scored the held output 1 or 2 in a spot check", \
	  "抜き取り検査で、保留中の出力に 1 または 2 の評価が付きました") \
	X(opted_out, escalated, \
	  "another row for the same recipient has opted out of the campaign", \
	  "同じ宛先の別の行で、このキャンペーンの配信が停止されています") \
	X(conflicting_rows, escalated, \
	  "the input has another version of this row, and either may be the right one", \
	  "入力にこの行の別の版があり、どちらが正しいか判断できません") \
	X(row_missing, escalated, \
	  "a newer file lacks or drops this row, but also nearly all the others", \
	  "新しいファイルでは、この行を含むほぼすべての行が欠けているか除外されています") \
	X(filter_mismatch, escalated, \
	  "this row no longer matches the filter of its mapping", \
	  "この行はマッピングのフィルターに一致しなくなりました") \
	X(sent_to_review, escalated, \
	  "a person sent it to review, or edited, rejected or withdrew an earlier revision", \
	  "担当者がレビューに回したか、以前の版を編集、却下または取り下げました") \
	X(needs_approval, escalated, \
	  "a person approved or edited an earlier version, but no approval covers this one", \
	  "以前の内容は人が承認または編集しましたが、現在の内容は承認されていません") \
	X(high_stakes, escalated, \
	  "the draft passed, but high-stakes jobs always need review", \
	  "合格しましたが、重要度が高いため人の確認が必要です") \
	X(checks_failed, escalated, \
	  "the draft did not pass its checks", \
	  "草稿がチェックに合格しませんでした") \
	X(critique_invalid, escalated, \
	  "the critic returned an invalid response twice", \
	  "批評者の返答を二度続けて読み取れませんでした") \
	X(unactionable, escalated, \
	  "the critic rejected the draft twice without naming an issue that can be fixed", \
	  "批評者は二度とも不合格としましたが、直せる点を示しませんでした") \
	X(contradiction, escalated, \
	  "the critic requested a change and then asked to undo it", \
	  "批評者が修正を求めた後、その逆を求めました") \
	X(repeated_critique, escalated, \
	  "the critic raised the same issue again after the refinement", \
	  "修正後も批評者が同じ指摘を繰り返しました") \
	X(not_converging, escalated, \
	  "each issue was fixed, but the critic kept finding just as many new minor ones", \
	  "指摘はすべて修正されましたが、批評者が小さな新しい指摘を減らすことなく出し続けています") \
	X(no_progress, escalated, \
	  "the refiner twice changed nothing, broke a hard check or dropped most of the draft", \
	  "推敲者の修正が二度とも、無変更、必須チェック違反、または本文の大半の欠落でした") \
	X(loop_detected, escalated, \
	  "the refinement reproduced an earlier draft", \
	  "修正後の草稿が以前の草稿と同一です") \
	X(max_iterations, escalated, \
	  "the draft did not pass within the allowed number of refinements", \
	  "許された最後の回でも、批評者またはチェックにより合格しませんでした") \
	X(nothing_chosen, escalated, \
	  "the reader found no passage in the long sources that bears on the task", \
	  "長い資料の中に、依頼に関係する段落が見つかりませんでした") \
	X(request_too_large, escalated, \
	  "the job and its max_output_tokens are too large for the model or the account", \
	  "大きすぎます。ジョブの短縮、max_output_tokens の削減、アカウント上限の引き上げのいずれかが必要です") \
	X(budget, escalated, \
	  "the next call could exceed the job's token or cost limit", \
	  "次の呼び出しでトークンまたは金額の上限を超えるおそれがあります") \
	X(timeout, escalated, \
	  "the job reached its time limit, or had too little time left for the remaining calls", \
	  "ジョブの稼働時間の上限に達したか、一回の呼び出しが長く、続きの時間が残りません") \
	X(truncated, escalated, \
	  "the response was truncated at its output token limit, or the server cut the prompt", \
	  "返答が長さの上限で途切れたか、サーバーがプロンプトを切り詰めました") \
	X(model_refusal, escalated, \
	  "the model refused", \
	  "モデルが拒否しました") \
	X(content_filter, escalated, \
	  "the provider's content filter blocked the prompt or the response", \
	  "プロバイダーのコンテンツフィルターが、プロンプトまたは返答を遮断しました") \
	X(response_invalid, escalated, \
	  "a response was still unusable after a retry, or did not end normally", \
	  "再試行しても使える返答がなかったか、返答が正常に終了しませんでした") \
	X(request_failed, escalated, \
	  "the provider rejected the request, the request kept failing, or a tool failed", \
	  "プロバイダーがこの要求を受け付けないか、通信が繰り返し途切れたか、ツールが答えませんでした") \
	X(expired, escalated, \
	  "the job's deadline (not_after) passed, or would pass before the next call can be sent", \
	  "期限 (not_after) を過ぎたか、プロバイダーが次の要求を受け付ける前に過ぎます") \
	X(diverged, escalated, \
	  "the stored steps cannot be replayed with the current version and settings", \
	  "現在のプログラムと設定では、保存済みの手順を引き継げません") \
	X(canceled, failed, \
	  "a user canceled the job", \
	  "人が取り消しました") \
	X(superseded, failed, \
	  "a newer revision replaced the job while it was waiting", \
	  "待機中に新しい版に置き換えられました") \
	X(poison, failed, \
	  "the job crashed the worker three times, or could not be stored", \
	  "ワーカーを三度異常終了させたか、保存できません")
/* clang-format on */

#define X(name) OUTCOME_##name,
enum outcome { OUTCOMES(X) N_OUTCOMES };
#undef X

#define X(name, outcome, en, ja) STOP_##name,
enum stop_reason { STOP_REASONS(X) N_STOP_REASONS, STOP_NONE = N_STOP_REASONS };
#undef X

extern const char *const outcome_names[], *const stop_reason_names[]; /* NULL at the end */

/* Returns STOP_NONE if no reason has this name. */
enum stop_reason stop_reason_read(struct str name);
enum outcome stop_reason_outcome(enum stop_reason);
const char *stop_reason_sentence(enum stop_reason, bool japanese);

/* Whether the reason comes from the worker rather than the loop. */
bool stop_reason_is_external(enum stop_reason);

/* Appends a check or a tool to the list that stop_reason_explain() takes as @failed_checks. */
void stop_reason_add_check(struct buf *list, struct str name, bool is_tool, bool japanese);

/* Returns the description, which the arena owns. For checks_failed, @failed_checks follow it (see
 * history_failed_checks()). Then comes the advice to raise @cap. Either may be absent. */
struct str stop_reason_explain(struct arena *, enum stop_reason, struct str failed_checks,
			       struct str cap, bool japanese);

/* What commands say about the critic of an outcome that is `self_critiqued`. */
#define SELF_CRITIQUED "the model that wrote the draft judged itself, so a pass is weak evidence"

#endif
