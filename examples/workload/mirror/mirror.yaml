# Which of Django's rows become which records. The parties sign this file with the release.
mirror: 1
source: postgres://mirror@127.0.0.1/postgres
erasures-per-hour: 2                    # the default is 100; the demo exceeds this to show a pause
ignore-tables: [auth_group, auth_group_permissions, auth_permission, django_content_type, django_migrations]

collections:
  account:                              # username and email come from the columns of the same name
    table: public.auth_user
    subject: t.id
    fields:
      name: trim(t.first_name || ' ' || t.last_name)
    people:
      erase:
        # Django cascades deletions in Python, not in the database. Its admin log also names each edited user, without a foreign key.
        sql:
          - DELETE FROM django_admin_log WHERE user_id = $1
          - DELETE FROM django_admin_log WHERE object_id = $1 AND content_type_id =
              (SELECT id FROM django_content_type WHERE app_label = 'auth' AND model = 'user')
          - DELETE FROM auth_user_groups WHERE user_id = $1
          - DELETE FROM auth_user_user_permissions WHERE user_id = $1
          - DELETE FROM auth_user WHERE id = $1
