import type { Party } from "./party";

/** Who holds half of a party controls it (28 CFR 202.211). */
const CONTROL_PPM = 500_000;

interface Concern {
  /** Shares that are held from several of these add up. */
  countries?: readonly string[];
  party?: string;
  /** The share, in millionths, from which owners control a party; half if it is not given. */
  controlPpm?: number | undefined;
}

/** The parties that count as of a country, or as controlled by a party: through chains and in aggregate, to a fixpoint. */
function findControl(parties: readonly Party[], { countries = [], party, controlPpm = CONTROL_PPM }: Concern): Set<string> {
  const counts = new Set<string>();
  const isOne = (one: Party): boolean =>
    one.name === party || countries.some((country) => one.country === country || one.controlledBy.includes(country)) || counts.has(one.operatedBy);
  const isOwned = (one: Party): boolean =>
    one.owners.filter((owner) => counts.has(owner.party) || countries.includes(owner.country))
      .reduce((sum, owner) => sum + owner.share, 0) >= controlPpm;
  for (let before = -1; before !== counts.size; ) {
    before = counts.size;
    for (const one of parties) if (isOne(one) || isOwned(one)) counts.add(one.name);
  }
  return counts;
}

/** The parties that are under such control, or are viewed from one of the countries. A viewer of a party also sees the parties that it operates. */
export function findConcerned(parties: readonly Party[], concern: Concern): Set<string> {
  const byName = new Map(parties.map((party) => [party.name, party]));
  const isViewed = (party: Party): boolean => {
    let at: Party | undefined = party;
    for (let steps = 0; at && steps <= parties.length; steps++, at = byName.get(at.operatedBy)) {
      if (at.viewedFrom.some((country) => concern.countries?.includes(country))) return true;
    }
    return false;
  };
  return new Set([...findControl(parties, concern), ...parties.filter(isViewed).map(({ name }) => name)]);
}

/** Fills in `countries`. */
export function findCountries(parties: Party[]): void {
  const known = new Set(parties.flatMap((party) =>
    [party.country, ...party.controlledBy, ...party.viewedFrom, ...party.owners.map((owner) => owner.country)]));
  for (const country of [...known].filter(Boolean).sort()) {
    const concerned = findConcerned(parties, { countries: [country] });
    for (const party of parties) if (concerned.has(party.name)) party.countries.push(country);
  }
}

/** How what one party gets comes to others: operators and owners see it, and it may be passed on. */
export function findSpread(parties: readonly Party[]): Map<string, Set<string>> {
  const owners = new Set(parties.flatMap((party) => party.owners.map((owner) => owner.party)).filter(Boolean));
  const next = new Map(parties.map((party) => [party.name, [party.operatedBy, ...party.sharesWith].filter(Boolean)]));
  for (const owner of [...parties].map(({ name }) => name).filter((name) => owners.has(name))) {
    const byShares = findControl(parties, { party: owner });
    for (const party of parties) {
      // Who is operated by one that counts, counts by that and not by shares.
      if (party.name !== owner && byShares.has(party.name) && !byShares.has(party.operatedBy)) next.get(party.name)?.push(owner);
    }
  }
  const out = new Map(parties.map(({ name }) => [name, new Set([name])]));
  for (const reached of out.values()) for (const at of reached) for (const to of next.get(at) ?? []) reached.add(to);
  return out;
}
