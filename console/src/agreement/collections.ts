// The collections of an agreement, with their references, parents, indexes, withheld fields and legal holds (docs/reference/data-model.md).
import { hoursOf } from "./span";
import { at, listAt, membersAt, type Node, textAt } from "./yaml";

/** What the erasure of a referenced person does to the record. */
export type OnErasure = "remove" | "blank" | "keep";

/** In an index or a withholding, this name stands for the record's own subject. */
export const OWNER = "subject";

/** The texts by language, in the document's order. A text for all languages has the key "". */
export type DisplayName = Record<string, string>;

export interface DeclaredField {
  name: string;
  displayName: DisplayName;
  type: string;
  category: string;
  line: number;
  /** Set exactly if the field references another person. */
  onErasure?: OnErasure;
}

export interface Index {
  name: string;
  line: number;
  /** Fields, the key's name, or OWNER. Empty if the index has all records. */
  by: string[];
  /** "" for the deposit time. */
  sort: string;
  order: "newest" | "oldest" | "both";
  isUnique: boolean;
  hasRanges: boolean;
  /** The fields that it searches by whole words, or by their starts. At most one of the two lists has any. */
  words: string[];
  prefixes: string[];
}

export interface Parent {
  line: number;
  collection: string;
  /** The child's field, or its key's name, that has the parent's key. */
  field: string;
  isSameSubject: boolean;
}

export interface Withholding {
  line: number;
  /** Fields, the key's name, or OWNER. */
  fields: string[];
  /** References, or OWNER. Empty if it applies to every export. */
  from: string[];
  reason: string;
}

export interface LegalHold {
  line: number;
  basis: string;
  hours: number;
  reason: string;
}

export interface Collection {
  name: string;
  displayName: DisplayName;
  line: number;
  from: string[];
  /** "" if the collection has one record for each person. */
  key: string;
  keyCategory: string;
  keep: string;
  /** The fields of `find-by` whose values two people cannot share. */
  unique: string[];
  fields: DeclaredField[];
  indexes: Index[];
  parent: Parent | undefined;
  withholdings: Withholding[];
  legalHold: LegalHold | undefined;
}

const textsAt = (node: Node, name: string): string[] => listAt(node, name).map((item) => item.text ?? "");

function readDisplayName(owner: Node): DisplayName {
  const node = at(owner, "display-name");
  const texts = node?.text ? [{ name: "", value: node }] : membersAt(node);
  return Object.fromEntries(texts.map(({ name, value }) => [name, textAt(value).trimEnd()]));
}

function readField(name: string, line: number, value: Node): DeclaredField {
  const type = textAt(value, "type");
  return {
    name,
    line,
    type,
    displayName: readDisplayName(value),
    category: textAt(value, "category"),
    ...(type === "subject" && { onErasure: textAt(value, "on-erasure") as OnErasure }),
  };
}

function readIndex(name: string, line: number, value: Node): Index {
  const order = (textAt(value, "order") || "newest") as Index["order"];
  return {
    name,
    line,
    by: textsAt(value, "by"),
    sort: textAt(value, "sort"),
    order,
    isUnique: textAt(value, "unique") === "true",
    hasRanges: textAt(value, "ranges") === "true",
    words: textsAt(value, "words"),
    prefixes: textsAt(value, "prefixes"),
  };
}

const readParent = (node: Node | undefined): Parent | undefined =>
  node && {
    line: node.line,
    collection: textAt(node, "collection"),
    field: textAt(node, "field"),
    isSameSubject: textAt(node, "same-subject") === "true",
  };

/** `withhold` is a list, or one entry without the list. */
function readWithholdings(node: Node | undefined): Withholding[] {
  return (node ? (node.items ?? [node]) : []).map((item) => ({
    line: item.line,
    fields: textsAt(item, "fields"),
    from: textsAt(item, "from"),
    reason: textAt(item, "reason").trimEnd(),
  }));
}

const readLegalHold = (node: Node | undefined): LegalHold | undefined =>
  node && { line: node.line, basis: textAt(node, "basis"), hours: hoursOf(textAt(node, "for")), reason: textAt(node, "reason").trimEnd() };

export const readCollections = (root: Node): Collection[] =>
  membersAt(root, "collections").map(({ name, line, value }) => ({
    name,
    line,
    displayName: readDisplayName(value),
    from: textsAt(value, "from"),
    keep: textAt(value, "keep"),
    key: textAt(value, "key") || textAt(value, "key", "name"),
    keyCategory: textAt(value, "key", "category"),
    unique: membersAt(value, "find-by")
      .filter((field) => textAt(field.value, "unique") === "true")
      .map((field) => field.name),
    fields: membersAt(value, "fields").map((field) => readField(field.name, field.line, field.value)),
    indexes: membersAt(value, "indexes").map((index) => readIndex(index.name, index.line, index.value)),
    parent: readParent(at(value, "parent")),
    withholdings: readWithholdings(at(value, "withhold")),
    legalHold: readLegalHold(at(value, "legal-hold")),
  }));
