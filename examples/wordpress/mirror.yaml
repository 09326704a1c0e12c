# Which of WordPress's rows and files belong to which member. The parties sign this file with the release.
# Guests who comment have no account, and are not covered.
mirror: 1
source: mysql://database/wordpress

# These describe the site. An erasure still searches them for the member.
ignore-tables: [wp_links, wp_options, wp_term_relationships, wp_term_taxonomy, wp_termmeta, wp_terms]

stores:
  uploads: {folder: /var/lib/wordpress/wp-content/uploads}

collections:
  account:
    table: wp_users
    subject: t.ID
    joins:
      roles: {table: wp_usermeta, on: roles.user_id = t.ID AND roles.meta_key = 'wp_capabilities'}
    fields:
      address_verified: "true"          # WordPress does not record this
    people:
      # wp_delete_user keeps comments and trashed posts, and copies drafts into revisions without an author.
      erase:
        sql:
          - DELETE m FROM wp_commentmeta m JOIN wp_comments c ON c.comment_ID = m.comment_id WHERE c.user_id = $1
          # A comment's row stays for the sake of the replies, and of its post's counter.
          - UPDATE wp_comments SET user_id = 0, comment_author = '', comment_author_email = '', comment_author_url = '',
              comment_author_IP = '', comment_agent = '', comment_content = '[deleted]' WHERE user_id = $1
          # One statement with OR would use no index.
          - DELETE m FROM wp_postmeta m JOIN wp_posts p ON p.ID = m.post_id WHERE p.post_author = $1
          - DELETE m FROM wp_postmeta m JOIN wp_posts r ON r.ID = m.post_id JOIN wp_posts p ON p.ID = r.post_parent
              WHERE r.post_type = 'revision' AND p.post_author = $1
          - DELETE r FROM wp_posts r JOIN wp_posts p ON p.ID = r.post_parent WHERE r.post_type = 'revision' AND p.post_author = $1
          - UPDATE wp_term_taxonomy x JOIN (SELECT r.term_taxonomy_id, count(*) AS posts FROM wp_term_relationships r JOIN wp_posts p ON p.ID = r.object_id
              WHERE p.post_status = 'publish' AND p.post_author = $1 GROUP BY 1) own USING (term_taxonomy_id) SET x.count = x.count - own.posts
          - DELETE r FROM wp_term_relationships r JOIN wp_posts p ON p.ID = r.object_id WHERE p.post_author = $1
          - DELETE FROM wp_posts WHERE post_author = $1
          - DELETE FROM wp_usermeta WHERE user_id = $1
          - DELETE FROM wp_users WHERE ID = $1
      staff:
        # Editors see the address of everybody who comments.
        when: roles.meta_value REGEXP '"(administrator|editor)"'
        grant: UPDATE wp_usermeta SET meta_value = 'a:1:{s:13:"administrator";b:1;}' WHERE user_id = $1 AND meta_key = 'wp_capabilities'
        revoke: UPDATE wp_usermeta SET meta_value = 'a:1:{s:10:"subscriber";b:1;}' WHERE user_id = $1 AND meta_key = 'wp_capabilities'
  profile:
    table: wp_usermeta
    subject: t.user_id
    key: t.umeta_id
    where: t.meta_key NOT IN ('session_tokens', '_application_passwords', '_new_email')    # these hold secrets
  posts:
    table: wp_posts
    joins:
      original: {table: wp_posts, on: original.ID = t.post_parent AND t.post_type = 'revision'}
    subject: COALESCE(original.post_author, t.post_author)    # a revision has its post's text, even if an editor saved it
    key: t.ID
  post_details:
    table: wp_postmeta
    joins:
      post: {table: wp_posts, on: post.ID = t.post_id}
    subject: post.post_author
    key: t.meta_id
  uploads:
    table: wp_posts
    where: t.post_type = 'attachment'
    joins:
      attached: {table: wp_postmeta, on: attached.post_id = t.ID AND attached.meta_key = '_wp_attached_file'}
      sizes: {table: wp_postmeta, on: sizes.post_id = t.ID AND sizes.meta_key = '_wp_attachment_metadata'}
      edits: {table: wp_postmeta, on: edits.post_id = t.ID AND edits.meta_key = '_wp_attachment_backup_sizes'}
    subject: t.post_author
    key: t.ID
    files:
      file: {store: uploads, path: attached.meta_value, copy-to: content}
      thumbnails: {store: uploads, list: sizes.meta_value, names: sizes.*.file, relative-to: attached.meta_value}
      unscaled: {store: uploads, list: sizes.meta_value, names: original_image, relative-to: attached.meta_value}
      unedited: {store: uploads, list: edits.meta_value, names: "*.file", relative-to: attached.meta_value}
  comments: {table: wp_comments, subject: t.user_id, key: t.comment_ID, where: t.user_id > 0, fields: {ip_address: t.comment_author_IP}}
  comment_details:
    table: wp_commentmeta
    joins:
      comment: {table: wp_comments, on: comment.comment_ID = t.comment_id}
    where: comment.user_id > 0
    subject: comment.user_id
    key: t.meta_id
