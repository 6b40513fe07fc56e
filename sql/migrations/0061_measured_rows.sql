-- The rollups read each table of the audit trail once, into arrays of these types. See
-- routines/reports/measures.sql.
alter type finished_job add attribute is_evaluation boolean;

create type measured_step as (
	group_no       bigint,   -- as in finished_job
	job_no         bigint,
	is_writer      boolean,  -- the job's text is neither kept nor the standard text
	step_no        int,
	is_call        boolean,  -- a call to a model or a tool has ended with this step
	chosen_no      smallint, -- the candidate that was chosen as the first draft
	role           text,
	is_response    boolean,
	is_live        boolean,  -- the call was not part of a provider batch
	latency_ms     bigint,
	input_tokens   bigint,
	output_tokens  bigint,
	cost           bigint,   -- micro-USD
	saved          bigint,
	n_spans        int,
	n_edits        int,
	is_rejected    boolean,
	is_interrupted boolean,  -- the call's token usage is not fully known
	day            date,     -- UTC
	model          text
);

create type measured_critique as (
	group_no               bigint,  -- as in finished_job
	job_no                 bigint,
	is_writer              boolean, -- as in measured_step
	n_serious              bigint,  -- its issues from the profile's severity_threshold up
	n_anchored             bigint,  -- those of them that quote nothing that the draft lacks
	step_no                int,
	draft_no               smallint,
	has_verdict            boolean,
	n_cleared              smallint,
	valid                  boolean,
	score                  smallint,
	shape                  text,
	n_cut                  int,
	n_unlisted             smallint,
	has_unsupported_figure boolean
);

-- These functions are gone, or their parameters or results have changed.
drop function if exists calls_in, checked_drafts, choices_in, costs_in, critiqued_jobs,
	critiques_in, finished_jobs_in, first_critiques, flag_results, flag_rollups, job_spending,
	loop_figures, measure_call, measure_checks, measure_critic_input, measure_critique,
	measure_first_critique, measure_issue, measure_loop, measure_result, measure_time,
	measure_wall_time;
drop function if exists jobs_pruned_with, output_day, rerun_holds_back;
