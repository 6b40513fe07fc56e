-- The queries of `draftmill send`. See sql/routines/sending.sql.

-- name: send_register
select draftmill.register_sender()

-- name: send_step
select draftmill.sender_step($1, $2)

-- name: send_profile
select draftmill.sending_profile(decode($1, 'hex'))
