# The operator's Django site runs at the trustee. It serves its users, and may reach one mail server. `holdfast dev` fills in the keys.
holdfast: 1
agreement: django-site
version: 1
subjects: {country: US}

parties:
  bytedance: {role: operator,  country: CN}                       # writes the site
  oracle:    {role: trustee,   country: US}                       # runs Holdfast and the site
  treasury:  {role: overseer,  country: US}
  site-us:   {role: recipient, country: US, operated-by: oracle}  # the confined site
  mailer:    {role: recipient, country: US}                       # a mail provider

auditors: [treasury]                                              # sees byte counts and blocked attempts

workloads:
  site:
    runs-as: site-us
    collects: [user.name, user.contact.email, user.account.username, user.authorization.password]
    destinations:
      mail: {host: mail.example, port: 2525, protocol: smtp, party: mailer, use: essential.service.notifications.email, limit: 10MiB per day}
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour}

prohibitions:
  - {never: user, to: {country: CN}}

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module:    {signed-by: [operator, trustee, overseer]}           # applies to the site's releases too
  suspend:   {signed-by: overseer}
