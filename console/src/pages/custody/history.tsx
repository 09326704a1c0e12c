import type { VNode } from "preact";

import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";

/** An item of the ledger's history of custody: `holders` in the status and in a person's export. */
export interface Holder {
  party: string;
  role: "trustee" | "successor" | "rehearser";
  "legal-name"?: string;
  countries: string[];
  abroad: boolean;
  entry: number;
  since: string;
  until?: string;
  current: boolean;
  "took-over"?: boolean;
  result?: "passed" | "failed";
  reported?: string;
}

function HolderCard({ holder }: { holder: Holder }): VNode {
  const {
    t: { custody: t, agreement },
    countries,
    moment,
  } = useWords();
  const { role, since, until, result, reported = "" } = holder;
  const roles = { trustee: t.former, successor: holder.current ? t.coming : t.history.abandoned, rehearser: t.history.rehearser };
  return (
    <li class={`card ${holder.abroad ? "abroad" : ""}`}>
      <b>{plain(holder.party)}</b>
      <Identity legalName={holder["legal-name"]} />
      <p class="place">
        {countries(holder.countries)}
        {holder.abroad && `, ${agreement.abroad}`}
      </p>
      <p>{roles[role]}</p>
      <p class="soft small">{until ? t.between(moment(since), moment(until)) : t.since(moment(since))}</p>
      {role === "rehearser" && (
        <p class={result === "failed" ? "refused" : ""}>{result ? t.history[result](moment(reported)) : t.history.noResult}</p>
      )}
    </li>
  );
}

/** Everybody but the present trustee. A successor that took over appears as a trustee. */
export const otherHolders = (holders: Holder[]): Holder[] => holders.filter((one) => !one["took-over"] && !(one.role === "trustee" && one.current));

export function History({ holders, heading: Heading }: { holders: Holder[]; heading?: "h2" | "h3" }): VNode | null {
  const t = useWords().t.custody.history;
  const others = otherHolders(holders);
  if (others.length === 0) return null;
  return (
    <>
      {Heading && <Heading>{t.title}</Heading>}
      <p class="soft">{t.claim}</p>
      <ul class="cards" aria-label={t.title}>
        {others.map((holder) => (
          <HolderCard key={holder.entry} holder={holder} />
        ))}
      </ul>
    </>
  );
}
