export const s = (count: number, one: string, many: string): string => (count === 1 ? one : many);
/** A formatted number with its noun: "1 entry", "1,000 entries". */
export const n = (written: string, one: string, many = `${one}s`): string => `${written} ${written === "1" ? one : many}`;
export const entriesOf = (written: string): string => n(written, "entry", "entries");
export const peopleOf = (written: string): string => n(written, "person", "people");

/** "the United States", but "China". */
export const the = (country: string): string =>
  (/^(United|Netherlands|Philippines|Bahamas|Gambia|Maldives|Comoros|Seychelles|Czech R|Dominican R|Central African)|Islands$|Territories$/.test(country) ? `the ${country}` : country);
