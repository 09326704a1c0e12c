holdfast: 1
agreement: test
version: 1
subjects: {country: US, served-by: [site, mirror], mirrored-by: {party: mirror, erase-within: 1d}}
log: key of log
auditors: [treasury]
parties:
  acme: {role: operator, country: CN, key: key of acme}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury}
  site: {role: recipient, country: US, operated-by: oak}
  mirror: {role: recipient, country: US, operated-by: oak}
  support: {role: recipient, country: US}
collections:
  account: {from: [mirror], keep: 1y, fields: {name: {type: text, category: user.name}}}
workloads:
  web:
    runs-as: site
    logs: {to: [support], use: essential.service, approved-by: trustee, for-at-most: 4h}
    staff: {to: [support], use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror}
    ports:
      https: {port: 8000, to: subjects, limit: 100MiB per address and hour, https: {hosts: [app.example], isolated: true}}
      desk: {port: 8000, to: staff, limit: 100MiB per address and hour, https: {hosts: [desk.example], isolated: true}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module: {signed-by: [operator, overseer], seen-by: overseer}
  suspend: {signed-by: overseer}
