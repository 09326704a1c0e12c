# WordPress runs at the trustee and serves its users. It may reach nothing else. `holdfast dev` fills in the keys.
holdfast: 1
agreement: wordpress
version: 1
subjects:
  country: US
  served-by: [wordpress-us, oracle]                                   # the trustee can issue links to My data too
  mirrored-by: {party: wordpress-us, erase-within: 7d}
  mail-sign-in:                                                       # WordPress has no link to My data
    address: account.user_email
    verified: account.address_verified                                # the mapping asserts it
    relay: {party: mailer, host: 127.0.0.1, port: 2525}               # the demo's own SMTP server

parties:
  bytedance:    {role: operator,  country: CN}
  oracle:       {role: trustee,   country: US}
  treasury:     {role: overseer,  country: US}
  wordpress-us: {role: recipient, country: US, operated-by: oracle}     # the confined WordPress
  mailer:       {role: recipient, country: US}
  support-us:   {role: recipient, country: US}                          # its staff administer WordPress

auditors: [treasury]

collections:
  account:
    display-name: {en: Account, fr: Compte}
    from: [wordpress-us]
    keep: 5y
    find-by: {user_email: {as: email}}
    fields:
      user_login:       {type: text, category: user.account.username, display-name: {en: User name, fr: Identifiant}}
      user_nicename:    {type: text, category: user.account.username, display-name: {en: Name in links, fr: Nom dans les liens}}
      display_name:     {type: text, category: user.name, display-name: {en: Name, fr: Nom}}
      user_email:       {type: text, category: user.contact.email, display-name: {en: E-mail address, fr: Adresse e-mail}}
      user_url:         {type: text, category: user.contact.url, display-name: {en: Website, fr: Site web}}
      address_verified: {type: boolean, category: user.account, display-name: {en: Verified, fr: Vérifié}}
  profile:
    display-name: {en: Profile and settings, fr: Profil et réglages}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      meta_key:   {type: text, category: user, display-name: {en: Name, fr: Nom}}
      meta_value: {type: text, category: user, display-name: {en: Value, fr: Valeur}}
  posts:
    display-name: {en: Posts and revisions, fr: Articles et révisions}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      post_title:   {type: text, category: user.content, display-name: {en: Title, fr: Titre}}
      post_content: {type: text, category: user.content, display-name: {en: Text, fr: Texte}}
      post_excerpt: {type: text, category: user.content, display-name: {en: Excerpt, fr: Extrait}}
      post_status:  {type: text, category: user.content, display-name: {en: Status, fr: État}}
  post_details:
    display-name: {en: Details of posts, fr: Détails des articles}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      meta_key:   {type: text, category: user, display-name: {en: Name, fr: Nom}}
      meta_value: {type: text, category: user, display-name: {en: Value, fr: Valeur}}
  uploads:
    display-name: {en: Uploads, fr: Médias}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      post_title: {type: text, category: user.content, display-name: {en: Title, fr: Titre}}
      content:    {type: file, category: user, display-name: {en: File, fr: Fichier}}
  comments:
    display-name: {en: Comments, fr: Commentaires}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      comment_content:      {type: text, category: user.content, display-name: {en: Text, fr: Texte}}
      comment_author_email: {type: text, category: user.contact.email, display-name: {en: E-mail address, fr: Adresse e-mail}}
      ip_address:           {type: text, category: user.device.ip_address, display-name: {en: IP address, fr: Adresse IP}}
      comment_agent:        {type: text, category: user.device, display-name: {en: Browser, fr: Navigateur}}
  comment_details:
    display-name: {en: Details of comments, fr: Détails des commentaires}
    from: [wordpress-us]
    key: id
    keep: 5y
    fields:
      meta_key:   {type: text, category: user, display-name: {en: Name, fr: Nom}}
      meta_value: {type: text, category: user, display-name: {en: Value, fr: Valeur}}

workloads:
  wordpress:
    runs-as: wordpress-us
    dns: answer-all
    collects: [user]
    snapshots: {every: 1h, keep: 7d, keep-last: true}                 # for backups, keyholders and a successor
    code: {to: [treasury], approved-by: trustee, for-at-most: 8h}     # who may read what a release changes
    staff: {to: [support-us], use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror}
    ports:
      web:
        port: 8080
        to: subjects
        limit: 1GiB per address and hour
        https: {hosts: [wordpress.localhost], isolated: true}         # no `origins`, so its pages may contact no other site

flows:
  support:
    to: bytedance
    use: essential.service.operations.support
    gives: {account: {user_email: token}}
    erase-within: 14d

prohibitions:
  - {never: user, to: {country: CN}, unless: token}

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module:    {signed-by: [operator, trustee, overseer]}
  suspend:   {signed-by: overseer}
