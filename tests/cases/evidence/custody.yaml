holdfast: 1
agreement: test
version: 1
subjects: {country: US, served-by: [app]}
log: key of log
parties:
  acme: {role: operator, country: CN, key: key of acme}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury}
  agent: {role: recipient, country: US, key: key of agent}
  app: {role: recipient, country: US, operated-by: oak}
collections:
  profile:
    from: [app]
    keep: 5y
    fields:
      email: {type: text, category: user.contact.email}
flows:
  account: {to: app, use: essential.service, gives: {profile: {email: clear}}}
  reads: {to: subject via oak, use: essential.service, gives: {profile: {email: clear}}}
escrow: {keyholders: [trustee, overseer, agent], threshold: 2}
prohibitions:
  - {never: user.contact, to: {country: CN}}
changes:
  suspend: {signed-by: overseer}
  agreement: {signed-by: [operator, trustee, overseer]}
  trustee: {signed-by: [operator, overseer]}
