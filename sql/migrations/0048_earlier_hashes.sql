-- The hashes that earlier releases gave an event's job; see include/core/job/content.h.
alter type row_event add attribute earlier_shas text;
