// What an erasure will do to the records in a person's export.
import type { OnErasure } from "../../agreement/collections";
import type { Plan } from "../../agreement/plan";
import { type Collection, countOf, type Held, rolesIn } from "./held";

/** An item of `kept` in the response to an erasure. */
export interface Hold {
  collection: string;
  /** The person's own, and other people's that keep a reference to them. A forecast lacks those that are withheld entirely. */
  records: number;
  until: string;
  basis: string;
  reason: string;
}

export interface Forecast {
  /** Collections whose own records are deleted. */
  deleted: string[];
  /** Collections in which other people's records are deleted. */
  removed: string[];
  /** Collections in which other people's records lose the reference. */
  blanked: string[];
  /** Collections in which other people's records keep the reference. */
  keptReferences: string[];
  holds: Hold[];
}

/** A record can name a person in several fields. It is removed if one of them says so. */
function effectOn(roles: string[], collection: Collection): OnErasure | undefined {
  const effects = roles.map((role) => collection["on-erasure"]?.[role]);
  return (["remove", "keep", "blank"] as const).find((effect) => effects.includes(effect));
}

/** The collections in which other people's records can descend from the person's records in `erased`. An export does not show such records. */
export function attachedByOthers({ collections }: Plan, erased: string[]): string[] {
  const found = new Set(collections.filter(({ parent }) => parent && !parent.isSameSubject && erased.includes(parent.collection)));
  // The loop also visits the collections that it adds.
  for (const { name } of found) for (const child of collections) if (child.parent?.collection === name) found.add(child);
  return [...found].map(({ name }) => name);
}

/** `now` is the time of the erasure, in milliseconds. */
export function forecastErasure({ collections, "referenced-in": others = {} }: Held, now: number): Forecast {
  const affected = (effect: OnErasure): string[] =>
    Object.entries(others).flatMap(([name, collection]) =>
      rolesIn(collection).some((roles) => effectOn(roles, collection) === effect) ? [name] : [],
    );
  const own = Object.keys(collections).filter((name) => countOf(collections[name]) > 0);
  const keptReferences = affected("keep");
  const holds = [...new Set([...own, ...keptReferences])].flatMap((name): Hold[] => {
    const hold = (collections[name] ?? others[name])?.["legal-hold"];
    if (!hold) return [];
    const until = new Date(now + hold["for-seconds"] * 1000).toISOString();
    const referring = countOf(others[name], (roles) => effectOn(roles, others[name]!) === "keep");
    return [{ collection: name, records: countOf(collections[name]) + referring, until, basis: hold.basis, reason: hold.reason }];
  });
  const deleted = own.filter((name) => !collections[name]!["legal-hold"]);
  return { deleted, removed: affected("remove"), blanked: affected("blank"), keptReferences, holds };
}
