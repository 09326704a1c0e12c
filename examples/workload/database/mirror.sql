-- What an administrator applies once for the mirror. Its role is no superuser and owns nothing.
DO $$ BEGIN
  IF to_regrole('mirror') IS NOT NULL THEN RETURN; END IF;
  EXECUTE format('CREATE ROLE mirror LOGIN REPLICATION PASSWORD %L', split_part(rtrim(pg_read_file('/run/secrets/mirror.pgpass'), E'\n'), ':', 5));
  CREATE PUBLICATION holdfast FOR TABLE auth_user WITH (publish_via_partition_root = true);
  GRANT SELECT (id, username, first_name, last_name, email) ON auth_user TO mirror;
  -- For the statements under `erase` in mirror.yaml.
  GRANT DELETE ON auth_user TO mirror;
  GRANT SELECT, DELETE ON django_admin_log, auth_user_groups, auth_user_user_permissions TO mirror;
  GRANT SELECT ON django_content_type TO mirror;
END $$;
