-- PostgreSQL refuses to update or delete in a published table that has no replica identity. These
-- tables have no primary key, nor another index that could serve as one.
alter table budget_lock replica identity full;
alter table cancellation replica identity full;
alter table day_zone replica identity full;
alter table invalid_row replica identity full;
alter table rollup_queue replica identity full;
alter table rules_start replica identity full;
alter table sample replica identity full;
alter table simulation replica identity full;
alter table ui_secret replica identity full;
alter table undo_window replica identity full;
