holdfast: 1
agreement: test
version: 1
subjects: {country: US, served-by: [app]}
log: key of log
parties:
  acme: {role: operator, country: CN, key: key of acme}
  oak: {role: trustee, country: US, key: key of oak}
  treasury: {role: overseer, country: US, key: key of treasury}
  app: {role: recipient, country: US, operated-by: oak}
collections:
  comments:
    from: [app]
    key: {name: id, category: user.content.public}
    keep: 5y
    fields:
      video: {type: text, category: user.content.public}
      reply-to: {type: subject, category: user.behavior, on-erasure: blank}
    indexes:
      by-video: {by: [video]}
      replies: {by: [reply-to]}
      newest: {}
  messages:
    from: [app]
    key: id
    keep: 5y
    fields:
      sender: {type: subject, category: user.content.private, on-erasure: remove}
  reports:
    from: [app]
    key: id
    keep: 2y
    fields:
      accused: {type: subject, category: user.content.private, on-erasure: keep}
    indexes:
      queue: {order: oldest}
    legal-hold: {basis: legal claims, for: 10d, reason: Reports of abuse are kept as evidence.}
flows:
  social:
    to: app
    use: essential.service
    gives: {comments: {id: clear, reply-to: clear, video: clear}}
    queries: [comments.by-video, comments.newest]
    counts: [comments.by-video, comments.replies]
    limit: 3 misses per hour
  inbox: {to: subject via app, use: essential.service, gives: {messages: {sender: clear}}}
  triage: {to: app, use: essential.service, gives: {reports: {accused: clear}}}
  moderation:
    to: app
    use: essential.service.security
    basis: legal obligation
    legal-hold: true
    gives: {reports: {accused: clear}}
    queries: [reports.queue]
witnesses:
  keys: {press: witness press, university: witness university}
  quorum: {need: any, of: [press, university]}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
