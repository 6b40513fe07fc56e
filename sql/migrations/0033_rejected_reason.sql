-- Explains the code in step.rejected, which a rejected response of any role now has; see
-- include/loop/rejection.h. It is sealed only where it is not null, so older rows keep their seals.
alter table step add column rejected_reason personal_text;
