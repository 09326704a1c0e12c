# The operator's Django site runs at the trustee. It serves its users, and may reach one mail server.
# Its admin pages are open only to a domestic help desk, under a ticket.
# The vault mirrors the site's accounts, and the operator gets a token of each address. `holdfast dev` fills in the keys.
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
  help-us:   {role: recipient, country: US}                       # its staff administer the site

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
    collects: [user.name, user.contact.email, user.account.username, user.authorization.password, user.device.ip_address]
    destinations:
      mail: {host: mail.example, port: 2525, protocol: smtp, party: mailer, use: essential.service.notifications.email, limit: 10MiB per day}
    # Django's superuser has powers only below /admin, which the public port closes. That makes `rights: none` true.
    staff: {to: [help-us], use: essential.service.operations.support, approved-by: trustee, for-at-most: 8h, rights: none}
    ports:
      web:  {port: 8000, to: subjects, limit: 100MiB per address and hour, https: {hosts: [site.localhost], isolated: true, staff-paths: [/admin]}}
      desk: {port: 8000, to: staff,    limit: 100MiB per address and hour, https: {hosts: [desk.localhost], isolated: true}}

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
  module:    {signed-by: [operator, trustee, overseer]}           # applies to the site's releases too
  suspend:   {signed-by: overseer}
