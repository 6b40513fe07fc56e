-- Whether a followed row has left its mapping's filter. See struct mapping_result in C.
alter type row_event add attribute mismatch text;
