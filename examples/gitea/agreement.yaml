# Gitea runs at the trustee and serves its users. It may reach nothing else. `holdfast dev` fills in the keys.
holdfast: 1
agreement: gitea
version: 1
subjects:
  country: US
  served-by: [gitea-us, oracle]                                   # Gitea has no link to My data, so the trustee issues them
  mirrored-by: {party: gitea-us, erase-within: 7d}

parties:
  bytedance: {role: operator,  country: CN}
  oracle:    {role: trustee,   country: US}
  treasury:  {role: overseer,  country: US}
  gitea-us:  {role: recipient, country: US, operated-by: oracle}  # the confined Gitea

auditors: [treasury]

collections:
  account:
    from: [gitea-us]
    keep: 5y
    fields:
      name:      {type: text, category: user.account.username}
      full_name: {type: text, category: user.name}
      email:     {type: text, category: user.contact.email}
      picture:   {type: file, category: user}                     # uploads keep their metadata, so the category is the broadest
  addresses:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
  repositories:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:        {type: text, category: user.content}
      description: {type: text, category: user.content}
  issues:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:    {type: text, category: user.content}
      content: {type: text, category: user.content}
  comments:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content: {type: text, category: user.content}
  edits:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content_text: {type: text, category: user.content}
  activity:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      content: {type: text, category: user.content}
  attachments:
    from: [gitea-us]
    key: id
    keep: 5y
    fields:
      name:    {type: text, category: user.content}
      content: {type: file, category: user}

workloads:
  gitea:
    runs-as: gitea-us
    collects: [user]
    snapshots: {every: 1d, keep: 7d}                              # for backups, keyholders and a successor
    ports:
      web: {port: 3000, to: subjects, limit: 1GiB per address and hour}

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
