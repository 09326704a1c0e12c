import type { VNode } from "preact";

import { hasEnded, lastDayOf } from "../../agreement/ends";
import type { Plan } from "../../agreement/plan";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";
import type { Standing } from "./held";
import { useLegalName, useNames } from "./use-names";

/** What parties can learn without an entry about this person. */
export function Channels({ all, plan }: { all: Standing[]; plan: Plan }): VNode | null {
  const { t: { myData: { channels: t }, agreement, ends, files }, countries, duration } = useWords(), names = useNames(), legalName = useLegalName();
  const isExpired = (one: Standing): boolean => one["in-force"] && plan.flows.some((flow) => flow.name === one.flow && hasEnded(lastDayOf(plan, flow), Date.now()));
  // An expired flow refuses every request alike. Its other channels stay listed, because they may have carried data before.
  const open = all.filter((one) => !(one.channel === "flow-errors" && isExpired(one)));
  // Several flows or indexes can give one party the same line.
  const lineOf = (one: Standing): string => JSON.stringify([one.to, one.channel, one.channel in t.does || one.does, one.collection ?? one.flow, one["in-force"], isExpired(one), one["link-cache-seconds"]]);
  const channels = [...new Map(open.map((one) => [lineOf(one), one])).values()];
  if (channels.length === 0) return null;
  const describe = ({ channel, does, linkable, flow, collection }: Standing): VNode => {
    const known = channel === "file-link" ? files.mine.holdersCan : t.does[channel === "log" && linkable ? "linkable-log" : channel], name = collection ? names.collection(collection) : flow && <code>{plain(flow)}</code>;
    return known ? <>{known}{name && <> ({name})</>}</> : <span lang="en">{plain(does)}</span>;
  };
  const cacheOf = ({ "link-cache-seconds": seconds }: Standing): string => (seconds ? `. ${files.links.cached(duration(seconds))}` : "");
  const whoOf = ({ channel, to, countries: codes = [], abroad }: Standing): string =>
    (to ? `${legalName(to)} (${countries(codes)}${abroad ? `, ${agreement.abroad}` : ""})` : channel === "file-link" ? files.mine.holders : t.everybody);
  return (
    <Fold title={t.title}>
      <p class="soft">{t.text}</p>
      {[...new Set(channels.map(whoOf))].map((who) => (
        <details key={who}>
          <summary>{who}</summary>
          <ul class="warnings">{channels.filter((one) => whoOf(one) === who).map((one, i) => <li key={i}>{describe(one)}{cacheOf(one)}{!one["in-force"] && <span class="soft"> · {t.earlier}</span>}
            {isExpired(one) && <span class="soft"> · {ends.expired(plain(one.flow ?? ""))}</span>}</li>)}</ul>
        </details>
      ))}
    </Fold>
  );
}
