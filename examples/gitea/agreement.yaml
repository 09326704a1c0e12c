# Gitea runs at the trustee and serves its users. It may reach nothing else. `holdfast dev` fills in the keys.
holdfast: 1
agreement: gitea
version: 1
subjects:
  country: US
  served-by: [gitea-us, oracle]                                   # the trustee can issue links to My data too
  mirrored-by: {party: gitea-us, erase-within: 7d}
  mail-sign-in:                                                   # Gitea has no link to My data
    address: account.email
    verified: account.is_active
    relay: {party: mailer, host: 127.0.0.1, port: 2525}           # the demo's own SMTP server

parties:
  bytedance: {role: operator,  country: CN}
  oracle:    {role: trustee,   country: US}
  treasury:  {role: overseer,  country: US}
  gitea-us:  {role: recipient, country: US, operated-by: oracle}  # the confined Gitea
  mailer:    {role: recipient, country: US}
  support-us: {role: recipient, country: US}                      # its staff administer Gitea

auditors: [treasury]

collections:
  account:
    display-name: {en: Account, fr: Compte}
    from: [gitea-us]
    keep: 5y
    find-by: {email: {as: email, unique: true}}
    fields:
      name:      {type: text, category: user.account.username}
      full_name: {type: text, category: user.name}
      email:     {type: text, category: user.contact.email}
      is_active: {type: boolean, category: user.account, display-name: {en: Verified, fr: Vérifié}}
      picture:   {type: file, category: user}                     # uploads keep their metadata, so the category is the broadest
  addresses:
    display-name: {en: E-mail addresses, fr: Adresses e-mail}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
  repositories:
    display-name: {en: Repositories, fr: Dépôts}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:        {type: text, category: user.content}
      description: {type: text, category: user.content}
  issues:
    display-name: {en: Issues and pull requests, fr: Tickets et demandes d’ajout}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:    {type: text, category: user.content,
                display-name: {en: Title, fr: Titre}}
      content: {type: text, category: user.content}
  comments:
    display-name: {en: Comments, fr: Commentaires}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content: {type: text, category: user.content}
  edits:
    display-name: {en: Edit history, fr: Historique des modifications}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content_text: {type: text, category: user.content,
                     display-name: {en: Text, fr: Texte}}
  activity:
    display-name: {en: Activity feed, fr: Fil d’activité}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content: {type: text, category: user.content}
  attachments:
    display-name: {en: Attachments, fr: Pièces jointes}
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:    {type: text, category: user.content}
      content: {type: file, category: user,
                display-name: {en: File, fr: Fichier}}

workloads:
  gitea:
    runs-as: gitea-us
    dns: answer-all
    collects: [user]
    snapshots: {every: 1h, keep: 7d, keep-last: true}             # for backups, keyholders and a successor
    # The parties add `except: [ID]` once the trustee has created the mirror's account, and knows its id.
    staff: {to: [support-us], use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror}
    ports:
      web:
        port: 3000
        to: subjects
        limit: 1GiB per address and hour
        https: {hosts: [gitea.localhost], isolated: true}         # no `origins`, so its pages may contact no other site

flows:
  support:
    to: bytedance
    use: essential.service.operations.support
    gives: {account: {email: token}}
    erase-within: 14d

prohibitions:
  - {never: user, to: {country: CN}, unless: token}

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module:    {signed-by: [operator, trustee, overseer]}
  suspend:   {signed-by: overseer}
