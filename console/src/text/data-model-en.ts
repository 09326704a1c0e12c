/** Everything that the console says about references, indexes, withheld fields and legal holds. Numbers and dates arrive formatted. */
const n = (written: string, one: string): string => `${written} ${written === "1" ? one : `${one}s`}`;

export const dataModel = {
  collection: "Collection",
  reason: "Reason given",
  owner: "the record’s owner",
  quoted: (name: string) => `“${name}”`,

  references: {
    title: "Records about more than one person",
    text: "Each record belongs to one person, its owner. These fields name a second person. That person counts in limits, their restrictions and choices apply, and the record appears in their export.",
    field: "Field that names the person",
    onErasure: "When that person is erased",
    effects: {
      remove: "The whole record is deleted.",
      blank: "This field is emptied. The rest of the record stays.",
      keep: "The record and this field stay under the collection’s legal hold. The record is deleted when the hold ends.",
    },
  },

  children: {
    title: "Records that belong to another record",
    text: "These records are deleted with their parent record, unless a legal hold keeps them. A party that writes, reads or counts them can tell whether the parent exists.",
    parent: "Parent collection",
    field: "Field that names the parent",
    owner: "The parent’s owner",
    same: "The same person",
    anybody: "Any person",
  },

  indexes: {
    title: "Searches across people",
    text: "An index finds the records of many people by a value, such as all comments on one video. A query returns records, and each person in them is logged. A count returns an exact number, and is logged without the people counted. The table of data above includes what both reveal.",
    index: "Index",
    finds: "Finds",
    queries: "Who can query it",
    counts: "Who can count",
    all: "All records",
    by: (terms: string) => `Records that match on ${terms}`,
    words: (fields: string) => `words in ${fields}`,
    prefixes: (fields: string) => `the starts of words in ${fields}`,
    ranges: "Can be limited to a range of this value",
    orders: { newest: "Newest first", oldest: "Oldest first", both: "Newest or oldest first" },
    sorted: { newest: "Highest value first", oldest: "Lowest value first", both: "Highest or lowest value first" },
    unique: "Unique: a depositor learns whether a value is taken",
    through: (flow: string) => `through “${flow}”`,
    reveals: (fields: string) => `Reveals in the clear: ${fields}`,
    ungranted: "No party",
    because: {
      query: (index: string) =>
        `The recipient can query the index “${index}”. That confirms the value it searches for, and shows the order of the results.`,
      count: (index: string) =>
        `The recipient gets exact counts from the index “${index}”. By comparing counts, it can work out this data about one person.`,
    },
    cell: { query: "by queries", count: "by exact counts" },
  },

  withheld: {
    title: "Data withheld from people’s exports",
    text: "People do not see these fields in their export or on My data. They are told what is withheld, and the reason. Flows can still release these fields.",
    fields: "Withheld",
    ownerId: "the owner’s id",
    from: "From",
    everybody: "Every person whom the record is about",
    named: (field: string) => `the person named in “${field}”`,
  },

  holds: {
    title: "Legal holds",
    text: "These records are kept for a limited time after a person is erased, under an encryption key of their own. The flows below can read them, and also read them while a person has restricted the use of their data. Holdfast does not verify that the legal basis applies.",
    basis: "Legal basis",
    duration: "Kept for at most",
    readers: "Who can read held records",
    days: (days: string) => n(days, "day"),
    bases: {
      "freedom of expression": "Freedom of expression and information, GDPR 17(3)(a)",
      "legal obligation": "A legal obligation, GDPR 17(3)(b)",
      "public health": "Public health, GDPR 17(3)(c)",
      "archiving or research": "Archiving or research, GDPR 17(3)(d)",
      "legal claims": "Legal claims, GDPR 17(3)(e)",
    } as Record<string, string>,
    because: "This flow also reads the records of people who restricted the use of their data, and records that a legal hold keeps after an erasure.",
  },

  entries: {
    queried: (to: string, index: string, flow: string) => `${to} received a record about one person by a query of “${index}” through “${flow}”`,
    referenced: (to: string, field: string, flow: string) =>
      `${to} received another person’s data that names this person in “${field}”, through “${flow}”`,
    counted: (party: string, index: string, flow: string) => `${party} received an exact count from “${index}” through “${flow}”`,
    empty: (party: string, index: string, flow: string) => `${party} queried “${index}” through “${flow}” and got no records`,
    held: (collection: string, until: string) => `After an erasure, a legal hold keeps records in “${collection}” until ${until}`,
    reference: "Named in",
    referenceText: "The record’s owner has a separate entry with the same digest. That entry counts the records and bytes.",
    hold: "Legal hold",
    holdText: "This pseudonym stands for the hold. The end of the hold is logged as its erasure.",
    until: "Kept until",
    revealed: "Revealed by the index",
  },

  report: {
    channels: {
      query: (flow: string) => `Query results through “${flow}”`,
      "empty-query": (flow: string) => `Queries without results through “${flow}”`,
      file: (flow: string) => `Downloads of files through “${flow}”`,
      "file-link": (flow: string) => `Links to files, for anybody who holds one, through “${flow}”`,
      count: (flow: string) => `Exact counts through “${flow}”`,
      reference: (flow: string) => `People named in others’ records, through “${flow}”`,
    } as Record<string, (flow: string) => string>,
    anybody: "possibly all",
    unnamed: "Counts and queries without results are logged without the people concerned, so the figures on people do not include them.",
  },

  mine: {
    title: "Other people’s records that refer to you",
    text: "These records belong to other people, and name you.",
    owner: "Belongs to",
    role: "Names you as",
    notShown: "not shown",
    csv: (name: string) => `${name} that refer to you (CSV)`,
    effects: {
      remove: (role: string) => `If you delete your data, records that name you as “${role}” are deleted too.`,
      blank: (role: string) => `If you delete your data, records that name you as “${role}” stay, without your name.`,
      keep: (role: string) => `If you delete your data, records that name you as “${role}” are kept for a limited time.`,
    },
    withheld: (fields: string) => `Withheld from you: ${fields}.`,
    withheldOwner: "whose record it is",
    hold: (duration: string) => `Kept for up to ${duration} after you delete your data.`,
    reason: "Reason:",
    basis: "Legal basis:",
    queried: (collection: string) => `It found your records in a search of: ${collection}`,
    referenced: (collection: string, role: string) => `It received other people’s records (${collection}) that name you as “${role}”.`,
    pause: (parties: string, collections: string) => `During a pause, these records can still go to ${parties} for legal reasons: ${collections}.`,
    erase: {
      removed: (what: string) => `This also deletes other people’s records that refer to you: ${what}.`,
      attached: (what: string) => `Anything that other people attached to your records is deleted too, unless a legal hold keeps it: ${what}.`,
      blanked: (what: string) => `These records of other people stay, without the reference to you: ${what}.`,
      willKeep: "These records will be kept",
      kept: "These records are kept",
      keptText: "They have an encryption key of their own, and are deleted automatically. Save this notice, because you cannot open this page again.",
      until: (records: string, day: string) => `${n(records, "record")}, until ${day} at the latest.`,
      referencesUntil: (day: string) => `Other people’s records that name you, until ${day} at the latest.`,
      alsoReferences: "This includes other people’s records that name you.",
      save: "Save this notice",
    },
  },
};
