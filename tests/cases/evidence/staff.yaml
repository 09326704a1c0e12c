holdfast: 1
agreement: test
version: 1
subjects: {country: US, served-by: [app]}
log: key of log
auditors: [treasury]
parties:
  acme: {role: operator, country: CN, key: key of acme, may-delegate: [decide-tickets]}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury, may-delegate: [read, decide-tickets, review-emergencies, suspend]}
  app: {role: recipient, country: US, operated-by: oak}
collections:
  profile:
    from: [app]
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
flows:
  support: {to: acme, use: essential.service, gives: {profile: {email: token}}}
  rescue: {to: acme, use: essential.service, by: emergency, gives: {profile: {email: token}}}
  desk: {to: acme, use: essential.service, gives: {profile: {email: token}}, by: request, approved-by: overseer, for-at-most: 4h, subjects-at-most: 20}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  suspend: {signed-by: any 2}
  emergency: {signed-by: any 2, for-at-most: 4h}
  trustee: {signed-by: [operator, overseer]}
  lost-key: {signed-by: any 2}
