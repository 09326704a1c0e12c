holdfast: 1
agreement: test
version: 1
subjects: {country: US, served-by: [site]}
log: key of log
auditors: [treasury]
parties:
  acme: {role: operator, country: CN, key: key of acme}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury}
  site: {role: recipient, country: US, operated-by: oak}
  support: {role: recipient, country: IE}
  vendor: {role: recipient, country: US}
workloads:
  web:
    runs-as: site
    runs-on: kubernetes
    ports:
      https: {port: 8443, to: subjects, limit: 100MiB per address and hour}
    logs: {to: [support, vendor], use: essential.service.operations, approved-by: trustee, for-at-most: 4h}
prohibitions:
  - {never: user, to: {country: CN}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module: {signed-by: [operator, overseer]}
  workload: {signed-by: [operator, trustee], seen-by: overseer}
  suspend: {signed-by: overseer}
