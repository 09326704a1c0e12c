import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Busy, WithLog } from "../../parts/states";
import { WithWho } from "../../parts/with-who";
import { useCall } from "../../session/session";
import { linkTo, useRoute, useWords } from "../../state";
import { Declines } from "./decline";
import { keptDraft } from "./draft";
import { One } from "./one";
import { fetchProposals, undecidedOf, usePolledProposals } from "./proposal";
import { Write } from "./write";

/** `own` is "" for staff, who can neither sign nor propose. */
function List({ own }: { own: string }): VNode {
  const { t: { proposals: t, parties, colon }, moment, party, list } = useWords();
  const { value, refusal, again } = useCall(fetchProposals, [JSON.stringify(usePolledProposals())]);
  const write = <p class="after"><a class="button main" href={linkTo("proposals", { write: 1 })}>{keptDraft.get() ? t.goOn : t.write}</a></p>;
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {!value && !refusal && <Busy text="…" />}
      {value?.length === 0 && <section class="panel empty"><h2>{t.none}</h2><p>{t.noneText}</p></section>}
      {value && value.length > 0 && (
        <ul class="cards wide">
          {value.map((one) => (
            <li key={one.id} class="card">
              {undecidedOf(one).includes(own) && <p class="kicker yours">{parties.awaiting.yours}</p>}
              <h2>{plain(one.name ?? "")}, {t.version(one.version ?? 0)}</h2>
              <p class="place">{t.by(party(one.by), moment(one.at))}</p>
              {one.complete && <p><b class="good">✓ {t.complete}</b></p>}
              {undecidedOf(one).length > 0 && <p>{t.toSign}{colon}{list(undecidedOf(one).map(plain))}</p>}
              <Declines proposal={one} />
              <a class="button" href={linkTo("proposals", { id: one.id })}>{t.open}<span class="hidden">: {plain(one.name ?? "")}, {t.version(one.version ?? 0)}</span></a>
            </li>
          ))}
        </ul>
      )}
      {value && own && write}
    </>
  );
}

export default function Proposals(): VNode {
  const route = useRoute(), id = route.get("id");
  return (
    <WithWho isFor={({ party }) => party !== ""}>
      {(who) => <WithLog>{(log) => (route.get("write") && !who.staff ? <Write log={log} /> : /^[0-9a-f]{64}$/.test(id) ? <One key={id} id={id} who={who} log={log} /> : <List own={who.staff ? "" : who.party} />)}</WithLog>}
    </WithWho>
  );
}
