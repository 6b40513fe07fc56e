-- The model of each role, as JSON. Steps refer to it, because a resumed job rarely has new models.
create table model_set (
	sha  bytea primary key, -- of the body
	body text not null
);

-- These are null in the rows of 0.1.0, which have only `action` and `models`.
alter table step add column next_role text;        -- of the call that the action opens
alter table step add column next_call_no smallint;
alter table step add column model_set bytea;       -- started, resumed: the models from here on

grant select on model_set to draftmill_worker, draftmill_operator, draftmill_reader;
grant insert on model_set to draftmill_worker;
