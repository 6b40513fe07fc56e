-- The audit trail vouches for who submitted a batch, and for all that was read before its release.

-- Whether the row was chained when it was inserted; see routines/triggers.sql. The default is set
-- separately, so that the column stays null in the rows up to 0.4.0.
alter table submission add column is_chained boolean;
alter table submission alter column is_chained set default true;

-- As in v_spot_check. Null up to 0.4.0, and if no spot check was begun.
alter table batch_release add column n_total_checked int, add column n_total_defects int,
	add column n_total_standard_defects int, add column is_all_fixed boolean;
