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
  mailer: {role: recipient, country: US}
  bank: {role: recipient, country: IE}
workloads:
  web:
    runs-as: site
    destinations:
      mail: {host: smtp.mailer.example, port: 587, protocol: smtp, party: mailer, use: essential.service, limit: 1MiB per day}
      pay: {host: api.bank.example, port: 443, party: bank, use: essential.service, limit: 64KiB per hour}
    ports:
      https: {port: 8443, to: subjects, limit: 100MiB per address and hour}
prohibitions:
  - {never: user, to: {country: CN}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module: {signed-by: [operator, overseer], seen-by: overseer}
  suspend: {signed-by: overseer}
