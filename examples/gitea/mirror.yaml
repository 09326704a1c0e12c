# Which of Gitea's rows and files belong to whom. The parties sign this file with the release.
mirror: 1
source: postgres://database/gitea

# These have no content of this site's members, who use no reviews, releases, packages, LFS or Actions. Map those that your site uses.
# An erasure still searches them for the person's id, name and addresses.
ignore-tables: [repository.avatar, access, access_token, action_artifact, action_run, action_run_index, action_run_job, action_runner,
  action_runner_token, action_schedule, action_schedule_spec, action_task, action_task_output, action_task_step, action_tasks_version,
  action_variable, app_state, auth_token, badge, branch, collaboration, commit_status, commit_status_index, commit_status_summary, dbfs_data,
  dbfs_meta, deploy_key, email_hash, external_login_user, follow, gpg_key, gpg_key_import, hook_task, issue_assignees, issue_dependency,
  issue_index, issue_label, issue_pin, issue_user, issue_watch, label, language_stat, lfs_lock, lfs_meta_object, login_source, milestone, mirror,
  notice, notification, oauth2_application, oauth2_authorization_code, oauth2_grant, org_user, package, package_blob, package_blob_upload,
  package_cleanup_rule, package_file, package_property, package_version, project, project_board, project_issue, protected_branch, protected_tag,
  public_key, pull_auto_merge, pull_request, push_mirror, reaction, release, renamed_branch, repo_archiver, repo_indexer_status, repo_license,
  repo_redirect, repo_topic, repo_transfer, repo_unit, review, review_state, secret, session, star, stopwatch, system_setting, task, team,
  team_invite, team_repo, team_unit, team_user, topic, tracked_time, two_factor, upload, user_badge, user_blocking, user_open_id, user_redirect,
  user_setting, version, watch, webauthn_credential, webhook]
ignore-volumes: [gitea, storage]        # settings and queues, and the files of the bucket below

stores:
  avatars: {folder: /data/avatars}
  repositories: {folder: /data/repositories}
  attachments: {s3: "http://storage:9000/gitea/attachments"}

collections:
  account:
    table: public."user"
    subject: t.id
    where: t.type = 0                   # organisations are rows of this table too
    files:
      # Gitea does not record an avatar's format. It converts large pictures to PNG.
      avatar: {store: avatars, path: "nullif(t.avatar, '')", copy-to: picture, name: "'avatar.png'"}
      # Gitea draws a picture for each new account, names it after a hash of the address, and keeps it after an upload.
      identicon: {store: avatars, path: md5(lower(t.email))}
      repositories: {store: repositories, prefix: t.lower_name}
    people:
      # The trustee creates this token's account, so the operator never knows it.
      erase: {url: "http://app:3000/api/v1/admin/users/{name}?purge=true", method: DELETE, token-file: /var/lib/gitea/mirror-token}
      staff:
        when: t.is_admin
        grant: UPDATE public."user" SET is_admin = true WHERE id = $1
        revoke: UPDATE public."user" SET is_admin = false WHERE id = $1
      # Gitea keeps most of what a person did in other people's repositories.
      clean-up:
        - DELETE FROM action WHERE act_user_id = $1
        - DELETE FROM attachment WHERE uploader_id = $1
        - DELETE FROM notification WHERE user_id = $1 OR updated_by = $1
        - DELETE FROM issue_content_history WHERE poster_id = $1
            OR (comment_id = 0 AND issue_id IN (SELECT id FROM issue WHERE poster_id = $1))
        # An issue stays for the sake of other people's replies. Gitea shows user -1 as "Ghost".
        - UPDATE issue SET poster_id = -1, name = '(erased)', content = '' WHERE poster_id = $1
        # Gitea has deleted the plain comments. These rows are reviews, and events such as closing an issue.
        - UPDATE comment SET poster_id = -1, content = '', old_title = '', new_title = '' WHERE poster_id = $1
  addresses: {table: public.email_address, subject: t.uid, key: t.id}
  repositories: {table: public.repository, subject: t.owner_id, key: t.id}
  issues: {table: public.issue, subject: t.poster_id, key: t.id, where: t.poster_id > 0}
  comments: {table: public.comment, subject: t.poster_id, key: t.id, where: t.poster_id > 0}
  edits: {table: public.issue_content_history, subject: t.poster_id, key: t.id}
  activity: {table: public.action, subject: t.act_user_id, key: t.id}   # one row for each feed that shows the event
  attachments:
    table: public.attachment
    subject: t.uploader_id
    key: t.id
    files:
      upload:
        store: attachments
        path: substr(t.uuid::text, 1, 1) || '/' || substr(t.uuid::text, 2, 1) || '/' || t.uuid
        copy-to: content
        name: t.name
