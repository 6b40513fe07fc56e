/*
 * loop/stop_reason.h - how a job ends. The one list: the C enums, the SQL look-up table (checked by `migrate`), the README's
 * table and the traces are made from it or checked against it. A stop reason has exactly one outcome.
 *
 * Order is precedence: where two reasons hold at the same step, the upper one names the job's end.
 */
#ifndef LOOP_STOP_REASON_H
#define LOOP_STOP_REASON_H

#include "base/arena.h"

#define OUTCOMES(X)                                                                                \
	X(passed)    /* checked by machine and critic */                                           \
	X(direct)    /* no critic was asked, by rule */                                            \
	X(escalated) /* a person must decide */                                                    \
	X(failed)    /* ended from outside */

/* clang-format off */
#define STOP_REASONS(X) \
	/* reason, outcome, what a person reads in English and Japanese */ \
	X(no_issues,         passed,    "the critic found nothing to fix and every hard check is green", \
	                                "批評者は直すべき点を見つけず、必須チェックはすべて合格です") \
	X(confidence_gate,   direct,    "low stakes, a confident generator and every check green: no critic was asked", \
	                                "重要度が低く、生成側の確信度が高く、全チェックに合格したため、批評は省かれました") \
	X(oneshot,           direct,    "mode oneshot: every hard check is green, no critic was asked", \
	                                "oneshot モード: 必須チェックに合格し、批評は行いません") \
	X(returned,          escalated, "a person sent it back, and the new text passed", \
	                                "差し戻しを受けて修正し、合格しました") \
	X(high_stakes,       escalated, "it passed, but its stakes want a person", \
	                                "合格しましたが、重要度が高いため人の確認が必要です") \
	X(checks_failed,     escalated, "mode oneshot: a hard check is red, or a tool found fault", \
	                                "oneshot モード: 必須チェックに不合格か、ツールが問題を見つけました") \
	X(critique_invalid,  escalated, "the critic's reply could not be read, twice", \
	                                "批評者の返答を二度続けて読み取れませんでした") \
	X(unactionable,      escalated, "the critic did not pass it, twice, yet named nothing that can be fixed", \
	                                "批評者は二度とも不合格としましたが、直せる点を示しませんでした") \
	X(contradiction,     escalated, "the critic asked for a change, and then for its opposite", \
	                                "批評者が修正を求めた後、その逆を求めました") \
	X(repeated_critique, escalated, "the critic said the same again after the fix", \
	                                "修正後も批評者が同じ指摘を繰り返しました") \
	X(oscillation,       escalated, "the critic said again what it said two or more rounds before: the fixes go round in circles", \
	                                "批評者が二回以上前と同じ指摘に戻り、修正が堂々巡りしています") \
	X(always_new,        escalated, "each fix was made, but the critic goes on finding small new issues, and no fewer of them", \
	                                "指摘はすべて修正されましたが、批評者が小さな新しい指摘を減らすことなく出し続けています") \
	X(no_progress,       escalated, "twice the refiner changed nothing, lost a fact or broke a hard check", \
	                                "推敲者の修正が二度とも、無変更、事実の欠落、または必須チェック違反でした") \
	X(loop_detected,     escalated, "the revision equals an earlier draft", \
	                                "改訂版が以前の草稿と同一です") \
	X(max_iterations,    escalated, "it still did not pass in the last round that is allowed: the critic or a red check stands against it", \
	                                "許された最後の回でも、批評者またはチェックにより合格しませんでした") \
	X(budget,            escalated, "the next call could pass the job's cap of tokens or money", \
	                                "次の呼び出しでトークンまたは金額の上限を超えるおそれがあります") \
	X(timeout,           escalated, "the job's active time is used up, or a call took too long for what must follow it", \
	                                "ジョブの稼働時間の上限に達したか、一回の呼び出しが長く、続きの時間が残りません") \
	X(truncated,         escalated, "the reply ended at its length limit and a longer one cannot be asked for", \
	                                "返答が長さの上限で途切れ、これ以上長くできません") \
	X(refused,           escalated, "the provider refused or blocked the text, or twice sent none that can be used", \
	                                "プロバイダーが本文を拒否または遮断したか、本文がありませんでした") \
	X(request_failed,    escalated, "the provider rejects this very request, it kept breaking off, or a tool gave no answer", \
	                                "プロバイダーがこの要求を受け付けないか、通信が繰り返し途切れたか、ツールが答えませんでした") \
	X(expired,           escalated, "its not_after has passed, or will before the provider lets it be asked again", \
	                                "期限 (not_after) を過ぎたか、プロバイダーが次の要求を受け付ける前に過ぎます") \
	X(diverged,          escalated, "the program and its settings of today cannot go on from the stored steps", \
	                                "現在のプログラムと設定では、保存済みの手順を引き継げません") \
	X(cancelled,         failed,    "a person cancelled it", \
	                                "人が取り消しました") \
	X(superseded,        failed,    "a newer revision took its place while it waited", \
	                                "待機中に新しい版に置き換えられました") \
	X(poison,            failed,    "it crashed the worker three times, or cannot be stored", \
	                                "ワーカーを三度異常終了させたか、保存できません")
/* clang-format on */

#define X(name) OUTCOME_##name,
enum outcome { OUTCOMES(X) N_OUTCOMES };
#undef X
#define X(name, outcome, en, ja) STOP_##name,
enum stop_reason { STOP_REASONS(X) N_STOP_REASONS, STOP_NONE = N_STOP_REASONS };
#undef X

extern const char *const outcome_names[], *const stop_reason_names[]; /* NULL at the end */
enum outcome stop_reason_outcome(enum stop_reason);
const char *stop_reason_sentence(enum stop_reason, bool japanese); /* why, for a person */
enum stop_reason stop_reason_read(struct str name);		   /* STOP_NONE: no such reason */

/* The reason's sentence, and the advice to raise @cap unless that is absent. Lives in the arena. */
struct str stop_reason_explain(struct arena *, enum stop_reason, struct str cap, bool japanese);
#define STOP_ADVICE "; raise " /* between the two in English */

#endif
