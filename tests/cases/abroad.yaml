# Why may a confined app's data have gone abroad? tests/console/test_abroad.py checks the program's report, the console's report and
# My data's verdict against this one table.
#
# A case's `log` has an entry for each item. A list adopts the next version of evidence/admins.yaml with these `edits`, and a word is
# one of `entries`. The log begins on 23 November 2026, and `from` and `to` limit the report's period. `reasons` must be complete:
#   administrators        they can read data without a ticket
#   former administrators they could, until the term took effect
#   pages                 a port's pages can send data anywhere
#   links                 its external links can
#   staff                 the agreement lets staff abroad ask for a ticket
#   ticket                they had one
#   unticketed            an account had rights without a ticket
cases:
  - {name: a public port without the term, log: [[no term, no staff port]], reasons: [administrators]}
  - {name: also not isolated, log: [[no term, no staff port, not isolated]], reasons: [administrators, pages]}
  - {name: a port to a party has no unknown administrators, log: [[no term, no staff port, port to a party]], reasons: []}
  - {name: a party that is named staff, log: [[no term, party named staff, port to a party]], reasons: []}
  - {name: the term from the start, log: [[], confirmed], reasons: []}
  - {name: ports that have never opened, log: [[]], reasons: []}
  - {name: no privileged accounts on the operator's word, log: [[no rights]], reasons: []}
  - {name: a ticket at home, log: [[], confirmed, asked, approved, granted], reasons: []}
  - {name: the term does not isolate a port, log: [[not isolated], confirmed], reasons: [pages]}
  - {name: external links, log: [[external links], confirmed], reasons: [links]}
  - {name: such links in an earlier version, log: [[external links], confirmed, []], reasons: [links]}

  - {name: staff abroad without a ticket, log: [[staff abroad], confirmed, asked], reasons: [staff]}
  - {name: staff abroad with a ticket, log: [[staff abroad], confirmed, asked, approved], reasons: [staff, ticket]}
  - {name: staff under foreign control, log: [[staff controlled], confirmed, asked, approved], reasons: [staff, ticket]}
  - {name: a ticket before the period, log: [[staff abroad], confirmed, asked, approved, next day], from: 2026-11-24, reasons: [staff]}
  - {name: a ticket after the period, log: [[staff abroad], confirmed, next day, asked, approved], to: 2026-11-23, reasons: [staff]}
  - {name: a ticket that lasts into the period, log: [[staff abroad], late, asked, approved, next day], from: 2026-11-24, reasons: [staff, ticket]}
  - {name: a ticket that a suspension ended, log: [[staff abroad], late, asked, approved, suspended, next day], from: 2026-11-24, reasons: [staff]}
  - {name: staff who have since come home, log: [[staff abroad], confirmed, asked, approved, []], reasons: [staff, ticket]}

  - {name: rights without a ticket, log: [[], confirmed, unticketed, confirmed], reasons: [unticketed]}
  - {name: such rights before the period, log: [[], confirmed, unticketed, confirmed, next day], from: 2026-11-24, reasons: []}

  - {name: the term comes later, log: [[no term, no staff port], [], confirmed], reasons: [former administrators]}
  - {name: a period after it took effect, log: [[no term, no staff port], [], confirmed, next day], from: 2026-11-24, reasons: []}
  - {name: a period before it took effect, log: [[no term, no staff port], next day, [], confirmed], to: 2026-11-23, reasons: [administrators]}
  - {name: adopted but not confirmed, log: [[no term, no staff port], [], next day], from: 2026-11-24, reasons: [administrators]}
  - {name: confirmed only in the period, log: [[no term, no staff port], [], next day, confirmed], from: 2026-11-24, reasons: [former administrators]}
  - {name: a term that needs no mirror, log: [[no term, no staff port], [no rights], next day], from: 2026-11-24, reasons: []}
  - {name: the term is dropped, log: [[], confirmed, [no term, no staff port]], reasons: [administrators]}

edits:
  no term: {"    staff: {": "    # {"}
  no staff port: {"      desk: {": "      # {"}
  no rights: {"rights: mirror": "rights: none"}
  not isolated: {"[app.example], isolated: true": "[app.example]"}
  external links: {"[app.example], isolated: true": "[app.example], isolated: true, external-links: true"}
  port to a party: {"to: subjects,": "to: support, use: essential.service,"}
  party named staff: {"to: staff,": "to: staff, use: essential.service,", "  mirror: {role": "  staff: {role: recipient, country: US}\n  mirror: {role"}
  staff abroad: {"support: {role: recipient, country: US": "support: {role: recipient, country: IE", "    logs: {": "    # {"}
  staff controlled: {"support: {role: recipient, country: US": "support: {role: recipient, country: US, controlled-by: [IE]", "    logs: {": "    # {"}

entries:
  confirmed: {kind: workload.rights, party: mirror, workload: web, result: confirmed}
  late: {kind: workload.rights, party: mirror, workload: web, result: confirmed, at: "2026-11-23T23:30:00.000Z"}
  next day: {kind: server.started, party: oak, binary: hash of program, software: holdfast 0.7.0, at: "2026-11-24T09:00:00.000Z"}
  asked: {kind: ticket.asked, party: support, flow: web, purpose: spam, engineer: Ana, staff: rights, subject: id of ana, minutes: 60, subjects: 0, split: true}
  approved: {kind: order.given, order: approve ticket asked to administer web for 1h, signed_by: [oak]}
  granted: {kind: workload.rights, party: mirror, workload: web, result: granted, ticket: entry asked, subject: id of ana, split: true}
  suspended: {kind: order.given, order: suspend party support, signed_by: [treasury]}
  unticketed: {kind: workload.rights, party: mirror, workload: web, result: unticketed, subject: id of ben, split: true}
