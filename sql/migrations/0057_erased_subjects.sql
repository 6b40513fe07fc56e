-- Bookkeeping: the people who were erased lately, so that workers can drop their records that were
-- still in Kafka. See routines/core/erased_subjects.sql.
create table erased_subject (
	subject_sha text primary key,    -- pruned_subject()
	at          timestamptz not null -- of the person's latest erasure
);
create index erased_subject_at on erased_subject (at);

alter type new_job add attribute data_subject text, add attribute address_words bytea,
	add attribute sent_ms bigint;

drop function if exists count_unread_ids, intake_facts, refuse_erased_id;
