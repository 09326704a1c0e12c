holdfast: 1
agreement: test
version: 1
subjects:
  country: US
  mail-sign-in: {address: profile.email, verified: profile.verified, relay: {party: post, host: smtp.example.com, port: 587}}
log: key of log
auditors: [treasury]
parties:
  acme: {role: operator, country: CN, key: key of acme}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury}
  app: {role: recipient, country: US}
  post: {role: recipient, country: US}
collections:
  profile:
    from: [app]
    keep: 5y
    find-by: {email: {as: email, unique: true}}
    fields:
      email: {type: text, category: user.contact.email}
      verified: {type: time, category: user.account}
flows:
  account: {to: app, use: essential.service, gives: {profile: {email: clear}}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  trustee: {signed-by: [operator, overseer]}
  suspend: {signed-by: overseer}
