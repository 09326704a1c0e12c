# What the app, the operator's support desk and the ranker may learn about the app's users. The parties are those of the example beside
# this folder. Change it while `make demo-app` runs: what the desk sees changes at once. `holdfast dev` fills in all keys, and runs the witnesses.

holdfast: 1
agreement: short-clips
version: 1
subjects: {country: US, served-by: [app-us]}       # the app passes on what people ask for: their data, its erasure

parties:
  bytedance: {role: operator,  country: CN,                          # makes the app, and answers the phone
              legal-name: "Example Short Video Co., Ltd.", contact: privacy@operator.example}
  oracle:    {role: trustee,   country: US,                          # runs Holdfast, and keeps the data
              legal-name: "Example Data Custody, Inc.", contact: "https://trustee.example/privacy", may-delegate: [decide-tickets]}
  treasury:  {role: overseer,  country: US,                          # signs what may happen, and checks what did
              legal-name: Example Oversight Office, contact: "1 Example Street, Exampletown", may-delegate: [read, suspend]}
  app-us:    {role: recipient, country: US, operated-by: oracle,     # the app's backend
              legal-name: Example App Services LLC}

auditors: [treasury]                               # the public log does not show which entries are about the same person

witnesses:                                         # one of each side cosigns the evidence
  keys: {treasury: "", bytedance: ""}
  quorum: {need: all, of: [treasury, bytedance]}

collections:
  profile:                                         # one record a person
    from: [app-us]
    keep: 5y
    find-by: {email: {as: email, unique: true}, handle: {as: name, unique: true}}
    fields:
      handle:    {type: text, category: user.account.username}
      name:      {type: text, category: user.name}
      email:     {type: text, category: user.contact.email}
      phone:     {type: text, category: user.contact.phone_number}
      birthdate: {type: date, category: user.demographic.date_of_birth}
      language:  {type: text, category: user.demographic.language}
      joined:    {type: date, category: user.account,
                  display-name: {en: Member since, fr: Membre depuis}}
      password:  {type: text, category: user.authorization.password,      # hashed by the app
                  display-name: {en: Password hash, fr: Empreinte du mot de passe}}
      role:      {type: text, category: user.account}                     # "moderator", or absent
      avatar:    {type: file, category: user.content.self_image,          # the page removes a file's metadata before the upload
                  display-name: {en: Profile picture, fr: Photo de profil}}
    indexes:
      by-name: {prefixes: [name, handle]}
    withhold:
      - {fields: [password], reason: A copy of your password's hash would endanger your account.}
  views:                                           # many a person, under the time at which each began
    display-name: {en: Clips you watched, fr: Clips regardés}
    from: [app-us]
    key: event
    keep: 400d
    fields:
      video:   {type: text,     category: user.behavior.media_consumption}
      watched: {type: duration, category: user.behavior.media_consumption}
      at:      {type: time,     category: user.behavior.media_consumption}
  likes:                                           # one a person and video
    display-name: {en: Clips you liked, fr: Clips aimés}
    from: [app-us]
    key: video
    keep: 5y
    fields:
      at: {type: time, category: user.behavior}

  # Each record below belongs to the person who wrote it. A `subject` field names the other person, whose erasure then applies to it too.
  posts:
    display-name: {en: Posts, fr: Publications}
    from: [app-us]
    key: {name: id, category: user.content.public}
    keep: 5y
    fields:
      video:   {type: text,         category: user.content.public}      # a clip of the catalogue, or
      upload:  {type: file,         category: user.content.public,      # the author's own video, without its metadata
                display-name: {en: Uploaded video, fr: Vidéo envoyée}}
      stream:  {type: file, set: true, category: user.content.public,   # the same video as an HLS playlist with its segments
                display-name: {en: Streaming copy, fr: Copie pour la diffusion}}
      caption: {type: text,         category: user.content.public}
      tags:    {type: list of text, category: user.content.public}
      at:      {type: time,         category: user.content.public}
    indexes:                                       # sorted by a field, because imported records share a deposit time
      by-id:     {by: [id], unique: true}          # a post's URL does not contain its author's id
      newest:    {sort: at}
      by-tag:    {by: [tags], sort: at}
      by-author: {by: [subject], sort: at}         # one author for a profile, many for a timeline
      by-words:  {words: [caption], sort: at}
  comments:
    display-name: {en: Comments, fr: Commentaires}
    from: [app-us]
    key: id
    keep: 5y
    parent: {collection: posts, field: post}       # comments go when the post is deleted or its author is erased
    fields:
      post: {type: text, category: user.content.public}
      text: {type: text, category: user.content.public}
      at:   {type: time, category: user.content.public}
    indexes:
      by-post: {by: [post], sort: at}
  post-likes:                                      # one for each person and post
    display-name: {en: Posts you liked, fr: Publications aimées}
    from: [app-us]
    key: {name: post, category: user.behavior}
    keep: 5y
    parent: {collection: posts, field: post}
    fields:
      at: {type: time, category: user.behavior}
    indexes:
      by-post: {by: [post]}
  follows:
    display-name: {en: Following and followers, fr: Abonnements et abonnés}
    from: [app-us]
    key: id                                        # random: the followed person's id as a key would outlive them in backups
    keep: 5y
    fields:
      followed: {type: subject, category: user.social, on-erasure: remove, sees: all,
                 display-name: {en: Person followed, fr: Personne suivie}}
    indexes:
      followers: {by: [followed]}
      following: {by: [subject]}
      pair:      {by: [subject, followed], unique: true}
  messages:                                        # stored once, with the sender
    from: [app-us]
    key: id
    keep: 5y
    fields:
      conversation: {type: text,    category: user.content.private}
      recipient:    {type: subject, category: user.content.private, on-erasure: remove, sees: all}
      text:         {type: text,    category: user.content.private}
      at:           {type: time,    category: user.content.private}
    indexes:
      by-conversation: {by: [conversation], sort: at}
  last-messages:                                   # the sender's newest message in each conversation, for the inbox
    display-name: {en: Inbox previews, fr: Aperçus des conversations}
    from: [app-us]
    key: conversation
    keep: 5y
    fields:
      recipient: {type: subject, category: user.content.private, on-erasure: remove, sees: all}
      text:      {type: text,    category: user.content.private}
      at:        {type: time,    category: user.content.private}
    indexes:
      sent:     {by: [subject], sort: at}
      received: {by: [recipient], sort: at}
  reports:                                         # stored with the reporter
    display-name: {en: Reports of abuse, fr: Signalements}
    from: [app-us]
    key: {name: id, category: user.content.private}
    keep: 2y
    fields:
      accused: {type: subject, category: user.content.private, on-erasure: keep,
                display-name: {en: Person reported, fr: Personne signalée}}
      post:    {type: text,    category: user.content.private}
      handle:  {type: text,    category: user.account.username}           # copies, because profile and post are not under the hold
      caption: {type: text,    category: user.content.public}
      reason:  {type: text,    category: user.content.private}
      status:  {type: text,    category: user.content.private}            # "open" or "upheld"; a dismissed report is removed
      at:      {type: time,    category: user.content.private}
    indexes:
      by-id: {by: [id], unique: true}
      queue: {by: [status], sort: at, order: both}
      once:  {by: [subject, post], unique: true}
    withhold:
      - {fields: [subject, id, reason, at], from: [accused], reason: This protects the person who made the report.}
    legal-hold: {basis: legal claims, for: 180d, reason: Reports of abuse are kept as evidence.}

flows:
  login:                                           # who has this e-mail address, and the hash to hold a password against;
    to: subject via app-us                         # to the subject, so that it goes on when they pause the use of their data
    use: essential.service.authentication
    gives: {profile: {password: clear}}
    finds: profile.email
    limit: 2000 misses per hour

  account:                                         # people see and edit their own account
    to: subject via app-us
    use: essential.service
    gives: {profile: {handle: clear, name: clear, email: clear, phone: clear, birthdate: clear, language: clear, joined: clear, role: clear, avatar: clear}}

  history:                                         # and what they watched and liked
    to: subject via app-us
    use: essential.service
    gives: {views: {video: clear, watched: clear, at: clear}, likes: {at: clear}}

  directory:                                       # what members see of each other
    to: app-us
    use: essential.service
    basis: contract
    erase-within: 7d
    gives: {profile: {handle: clear, name: clear, avatar: clear}}
    links: 1m                                      # a browser loads a picture at once
    finds: profile.handle
    limit: 100000 misses per hour

  name-search:                                     # a flow of its own, so that empty searches do not spend the directory's misses
    to: app-us
    use: essential.service
    basis: contract
    erase-within: 7d
    gives: {profile: {handle: clear, name: clear, avatar: clear}}
    links: 1m
    queries: [profile.by-name]

  social:
    to: app-us
    use: essential.service
    basis: contract
    erase-within: 7d
    gives:
      posts:      {id: clear, video: clear, upload: clear, stream: clear, caption: clear, tags: clear, at: clear}
      comments:   {post: clear, text: clear, at: clear}
      post-likes: {post: clear}
      follows:    {followed: clear}
    links: 15m                                     # whoever holds a video's link can watch it, from any country
    queries: [posts.by-id, posts.newest, posts.by-tag, posts.by-author, posts.by-words, comments.by-post,
              follows.followers, follows.following, follows.pair]
    counts: [comments.by-post, post-likes.by-post, follows.followers, follows.following]

  messaging:                                       # the app asks only for conversations of the person who is logged in
    to: app-us
    use: essential.service
    basis: contract
    erase-within: 7d
    gives:
      messages:      {conversation: clear, text: clear, at: clear}
      last-messages: {recipient: clear, text: clear, at: clear}
    queries: [messages.by-conversation, last-messages.sent, last-messages.received]

  moderation:                                      # also reads reports by or about people who are restricted or erased
    to: app-us
    use: essential.service.security
    basis: legal obligation
    erase-within: 7d
    legal-hold: true
    gives: {reports: {id: clear, accused: clear, post: clear, handle: clear, caption: clear, reason: clear, status: clear, at: clear}}
    queries: [reports.by-id, reports.queue]

  train:                                           # a sealed module learns from all views; its model stays in custody
    use: personalize.content
    run: feed-trainer
    reads: {views: [video, watched, at], profile: [language]}
    makes: model
    output: 4MiB

  feed:                                            # another ranks clips for one person; only that person gets the result
    to: subject via app-us
    use: personalize.content
    run: feed-ranker
    reads: {views: [video, watched, at], profile: [language]}
    with: model
    output: 16KiB

  support:                                         # the desk finds who calls by their user name, and sees tokens and years
    to: bytedance
    use: essential.service.operations.support
    gives: {profile: {email: token, phone: token, birthdate: year, joined: year}}
    finds: profile.handle
    limit: [500 subjects per day, 100 misses per hour]
    by: request                                    # no standing access from abroad: the trustee approves each ticket
    approved-by: trustee
    for-at-most: 4h
    subjects-at-most: 20
    witnessed: true                                # and nothing leaves before the witnesses have seen its entry
    erase-within: 14d                              # the desk is told when somebody whom it looked up is erased

prohibitions:
  - {never: user.name,          to: {country: CN}}
  - {never: user.contact,       to: {country: CN}, unless: token}
  - {never: user.behavior,      to: {country: CN}, unless: aggregate}
  - {never: user.content.private, to: {country: CN}}      # not all of user.content: links to videos and avatars work everywhere
  - {never: user.social,        to: {country: CN}}
  - {never: user.authorization, to: {country: CN}}

changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  module:    {signed-by: [operator, trustee, overseer]}
  suspend:   {signed-by: overseer}
