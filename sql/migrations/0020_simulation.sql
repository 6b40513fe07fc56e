-- A row here says that the models of this database are simulated, so it sends no emails, wherever
-- it is restored. `draftmill local --simulate` and the demo add the row before the first job.
create table simulation (
	at timestamptz not null default clock_timestamp()
);
grant select on simulation
	to draftmill_worker, draftmill_operator, draftmill_reviewer, draftmill_reader;
