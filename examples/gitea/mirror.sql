-- What an administrator applies once for the mirror. Its role is no superuser and owns nothing.
DO $$ BEGIN
  IF to_regrole('mirror') IS NOT NULL THEN RETURN; END IF;
  EXECUTE format('CREATE ROLE mirror LOGIN REPLICATION PASSWORD %L', split_part(rtrim(pg_read_file('/run/secrets/mirror.pgpass'), E'\n'), ':', 5));
  CREATE PUBLICATION holdfast FOR TABLE "user", email_address, repository, issue, comment, issue_content_history, action, attachment
    WITH (publish_via_partition_root = true);
  -- The search for residue reads every table.
  GRANT pg_read_all_data TO mirror;
  -- For the statements under `clean-up` in mirror.yaml.
  GRANT DELETE ON action, attachment, notification, issue_content_history TO mirror;
  GRANT UPDATE ON issue, comment TO mirror;
  -- After a restore, a new person must not get the id of somebody who joined after the snapshot.
  GRANT UPDATE ON SEQUENCE user_id_seq TO mirror;
END $$;
