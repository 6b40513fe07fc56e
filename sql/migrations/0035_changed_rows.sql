-- The row's profile has `once_per: change`. See routines/batches/rows.sql.
alter type input_row add attribute follows_changes boolean;
