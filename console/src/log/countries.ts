/** Totals by country, as in src/audit/report/countries.cc. Border and Report both add up their figures here. */

/** What one party received in one way. */
export interface Share {
  party: string;
  /** `Party.countries`, by the agreement of the time. */
  countries: string[];
  releases?: number;
  /** Exports and links to My data. */
  handovers?: number;
  /** Exact counts. Their entries name nobody. */
  counts?: number;
  records?: number;
  bytes?: number;
  people?: ReadonlySet<string>;
  /** Some private parts are not known. */
  isPartial?: boolean | undefined;
  isWorkload?: boolean;
}

/** An item of `countries` in `holdfast report --json`. A figure is null if it needs private parts that are not known. */
export interface CountryTotal {
  country: string;
  abroad: boolean;
  parties: string[];
  releases: number;
  exports_and_links: number;
  exact_counts: number;
  subjects: number | null;
  records: number | null;
  bytes: number | null;
  has_workload_traffic: boolean;
}

/** The size of the union. It does not copy the largest set, which can hold millions of people. */
function countDistinct(sets: ReadonlySet<string>[]): number {
  const [largest = new Set<string>(), ...rest] = sets.toSorted((a, b) => b.size - a.size);
  const others = new Set<string>();
  for (const set of rest) for (const person of set) if (!largest.has(person)) others.add(person);
  return largest.size + others.size;
}

/**
 * A share counts in full towards each of its countries. Countries outside `home` come first.
 * `also`: countries to list even if they have no share.
 */
export function sumByCountry(shares: Share[], home: string[], also: string[] = []): CountryTotal[] {
  const codes = [...new Set([...shares.flatMap(({ countries }) => countries), ...also])].sort();
  const totals = codes.map((country): CountryTotal => {
    const own = shares.filter(({ countries }) => countries.includes(country));
    const sum = (member: "releases" | "handovers" | "counts" | "records" | "bytes"): number =>
      own.reduce((all, share) => all + (share[member] ?? 0), 0);
    const isPartial = own.some((share) => share.isPartial);
    return {
      country,
      abroad: !home.includes(country),
      parties: [...new Set(own.map(({ party }) => party))].sort(),
      releases: sum("releases"),
      exports_and_links: sum("handovers"),
      exact_counts: sum("counts"),
      subjects: isPartial ? null : countDistinct(own.flatMap(({ people }) => (people ? [people] : []))),
      records: isPartial ? null : sum("records"),
      bytes: isPartial ? null : sum("bytes"),
      has_workload_traffic: own.some(({ isWorkload }) => isWorkload),
    };
  });
  return totals.sort((a, b) => Number(b.abroad) - Number(a.abroad));
}
