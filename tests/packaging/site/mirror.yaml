mirror: 1
source: postgres://postgres@127.0.0.1/shop
collections:
  account:
    table: public.users
    subject: t.id
    people:
      erase: {sql: DELETE FROM users WHERE id = $1}
