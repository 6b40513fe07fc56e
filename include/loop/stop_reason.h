/*
 * loop/stop_reason.h - the one list of the ways in which a job can end.
 *
 * `migrate` fills the SQL table stop_reason from it. `scripts/checks/outcomes --write` copies it
 * into src/loop/README.md and the schemas of the events.
 */
#ifndef LOOP_STOP_REASON_H
#define LOOP_STOP_REASON_H

#include "base/arena.h"

#define OUTCOMES(X)                                                                                \
	X(passed)    /* the checks and the critic accepted the text */                             \
	X(direct)    /* the checks accepted it, and the profile asked for no critic */             \
	X(escalated) /* a person must decide */                                                    \
	X(failed)    /* the job was ended from outside */

/*
 * A row has the reason, its outcome, and a sentence for people in English and in Japanese. If two
 * reasons hold at once, the upper one is given. The worker gives the reasons from `expired` on, in
 * an input `stopped`. The loop gives all others.
 */
/* clang-format off */
#define STOP_REASONS(X) \
	X(no_issues, passed, \
	  "the critic found nothing to fix, and every hard check passes", \
	  "批評者は直すべき点を見つけず、必須チェックはすべて合格です") \
	X(confidence_gate, direct, \
	  "the stakes are low, the generator is confident, and all checks pass", \
	  "重要度が低く、生成側の確信度が高く、全チェックに合格したため、批評は省かれました") \
	X(oneshot, direct, \
	  "every hard check passes, and mode oneshot asks no critic", \
	  "oneshot モード: 必須チェックに合格し、批評は行いません") \
	X(changes_requested, escalated, \
	  "a person sent the text back, and the new text passed", \
	  "差し戻しを受けて修正し、合格しました") \
	X(high_stakes, escalated, \
	  "the text passed, but its stakes are high, so a person must see it", \
	  "合格しましたが、重要度が高いため人の確認が必要です") \
	X(checks_failed, escalated, \
	  "a hard check fails or a tool found a fault, and mode oneshot fixes nothing", \
	  "oneshot モード: 必須チェックに不合格か、ツールが問題を見つけました") \
	X(critique_invalid, escalated, \
	  "the critic twice sent a response that could not be read", \
	  "批評者の返答を二度続けて読み取れませんでした") \
	X(unactionable, escalated, \
	  "the critic twice rejected the text without naming anything that can be fixed", \
	  "批評者は二度とも不合格としましたが、直せる点を示しませんでした") \
	X(contradiction, escalated, \
	  "the critic asked for a change, and then for its opposite", \
	  "批評者が修正を求めた後、その逆を求めました") \
	X(repeated_critique, escalated, \
	  "the critic raised the same issue again after the refinement", \
	  "修正後も批評者が同じ指摘を繰り返しました") \
	X(oscillation, escalated, \
	  "the critic went back to an issue of an earlier iteration, so the edits go in circles", \
	  "批評者が二回以上前と同じ指摘に戻り、修正が堂々巡りしています") \
	X(not_converging, escalated, \
	  "each issue was fixed, but the critic keeps finding as many new small ones", \
	  "指摘はすべて修正されましたが、批評者が小さな新しい指摘を減らすことなく出し続けています") \
	X(no_progress, escalated, \
	  "the refiner twice changed nothing, lost a fact or broke a hard check", \
	  "推敲者の修正が二度とも、無変更、事実の欠落、または必須チェック違反でした") \
	X(loop_detected, escalated, \
	  "the refinement brought back an earlier draft", \
	  "修正後の草稿が以前の草稿と同一です") \
	X(max_iterations, escalated, \
	  "the text still did not pass in the last iteration that is allowed", \
	  "許された最後の回でも、批評者またはチェックにより合格しませんでした") \
	X(budget, escalated, \
	  "the next call could exceed the job's cap of tokens or money", \
	  "次の呼び出しでトークンまたは金額の上限を超えるおそれがあります") \
	X(timeout, escalated, \
	  "the job's active time is used up, or too little is left for the next calls", \
	  "ジョブの稼働時間の上限に達したか、一回の呼び出しが長く、続きの時間が残りません") \
	X(truncated, escalated, \
	  "the response was cut at its length limit, and no longer one can be asked for", \
	  "返答が長さの上限で途切れ、これ以上長くできません") \
	X(model_refusal, escalated, \
	  "the provider refused or blocked the text, or the model twice sent no usable text", \
	  "プロバイダーが本文を拒否または遮断したか、本文がありませんでした") \
	X(request_failed, escalated, \
	  "the provider rejects this request or kept breaking it off, or a tool gave no answer", \
	  "プロバイダーがこの要求を受け付けないか、通信が繰り返し途切れたか、ツールが答えませんでした") \
	X(expired, escalated, \
	  "the job's not_after has passed, or will pass before the provider accepts another call", \
	  "期限 (not_after) を過ぎたか、プロバイダーが次の要求を受け付ける前に過ぎます") \
	X(diverged, escalated, \
	  "today's program and settings cannot continue from the stored steps", \
	  "現在のプログラムと設定では、保存済みの手順を引き継げません") \
	X(canceled, failed, \
	  "a person canceled the job", \
	  "人が取り消しました") \
	X(superseded, failed, \
	  "a newer revision replaced the job while it waited", \
	  "待機中に新しい版に置き換えられました") \
	X(poison, failed, \
	  "the job crashed the worker three times, or it cannot be stored", \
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

/* Whether it is a reason that the worker gives, not the loop. */
bool stop_reason_is_external(enum stop_reason);

/* The reason's sentence, with the advice to raise @cap unless that is absent. Lives in the
 * arena. */
struct str stop_reason_explain(struct arena *, enum stop_reason, struct str cap, bool japanese);
#define STOP_ADVICE "; raise " /* stands between the English sentence and the cap */

#endif
