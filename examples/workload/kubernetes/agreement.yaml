# The agreement of the runc demo, with a cluster, logs by ticket, fewer signatures for a release, and a waiver.
holdfast: 1
agreement: django-site
version: 1
subjects:
  country: US
  served-by: [site-us, oracle]                                    # the site has no link to My data, so the trustee issues them
  mirrored-by: {party: site-us, erase-within: 7d}

parties:
  bytedance: {role: operator,  country: CN}                       # writes the site
  oracle:    {role: trustee,   country: US}                       # runs Holdfast and the site
  treasury:  {role: overseer,  country: US}
  site-us:   {role: recipient, country: US, operated-by: oracle}  # the confined site
  mailer:    {role: recipient, country: US}                       # a mail provider
  support-us: {role: recipient, country: US}                      # domestic engineers

auditors: [treasury]                                              # sees byte counts and blocked attempts

collections:
  account:
    from: [site-us]
    keep: 5y
    fields:
      username: {type: text, category: user.account.username}
      name:     {type: text, category: user.name}
      email:    {type: text, category: user.contact.email}

workloads:
  site:
    runs-as: site-us
    snapshots: none
    dns: answer-all
    runs-on: kubernetes
    collects: [user.name, user.contact.email, user.account.username, user.authorization.password]
    destinations:
      mail: {host: mail.example, port: 2525, protocol: smtp, party: mailer, use: essential.service.notifications.email, limit: 10MiB per day}
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}
    logs: {to: [support-us], use: essential.service.operations, approved-by: trustee, for-at-most: 4h}

flows:
  support:
    to: bytedance
    use: essential.service.operations.support
    gives: {account: {email: token}}
    erase-within: 14d

# This counts as giving the operator all that the site holds, so it rules out the runc demo's prohibition for CN.
waivers:
  - {of: staff, for: site, reason: The demo's administrator signs in on the public port.}

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module:    {signed-by: [operator, trustee, overseer]}
  workload:  {signed-by: [operator, trustee], seen-by: [overseer]}
  suspend:   {signed-by: overseer}
