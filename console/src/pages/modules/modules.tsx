import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Manual } from "../../parts/command";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Busy, WithLog } from "../../parts/states";
import { WithWho } from "../../parts/with-who";
import { callJson, useCall, type Who } from "../../session/session";
import { linkTo, useRoute, useWords } from "../../state";
import { NotForStaff } from "../staff/not-for-staff";
import { type Module, pageOf, type ReviewPage, reviewTexts, Shown, type ShownModule } from "./shown";
import type { Withdrawn } from "./withdrawal";

/** Modules and the releases of workloads: what waits for a signature first, then what runs; the newest first. */
export async function fetchModules(): Promise<Module[]> {
  const placeOf = ({ state }: Module): number => ["submitted", "in force"].indexOf(state) >>> 0;
  const { modules } = await callJson<{ modules: Module[] }>("v1/modules");
  return modules.sort((a, b) => placeOf(a) - placeOf(b) || Date.parse(b.submitted.at) - Date.parse(a.submitted.at));
}

export function Cards({ modules, Heading }: { modules: Module[]; Heading: "h2" | "h4" }): VNode {
  const { t: common, moment, party } = useWords();
  return (
    <ul class="cards wide">
      {modules.map((one) => {
        const t = reviewTexts(common, pageOf(one));
        return (
          <li key={one.hash + one.version} class="card">
            <p class={`kicker ${one.state === "in force" ? "good" : ""}`}>{t.states[one.state] ?? plain(one.state)}</p>
            <Heading>{plain(one.module)}, {t.version(one.version)}</Heading>
            <p class="place">{t.submitted(party(one.submitted.by), moment(one.submitted.at))}</p>
            <a class="button" href={linkTo(pageOf(one), { hash: one.hash })}>{t.open}<span class="hidden">: {plain(one.module)}, {t.version(one.version)}</span></a>
          </li>
        );
      })}
    </ul>
  );
}

function List(): VNode {
  const t = useWords().t.modules;
  const { value, refusal, again } = useCall(async () => (await fetchModules()).filter(({ kind }) => kind !== "workload"));
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {!value && !refusal && <Busy text="…" />}
      {value?.length === 0 && (
        <section class="panel empty"><h2>{t.none}</h2><p>{t.noneText} <Manual page="develop/sealed-modules" /></p></section>
      )}
      {value && value.length > 0 && (
        <>
          <Cards modules={value} Heading="h2" />
          <p class="soft small">{t.openText}</p>
        </>
      )}
    </>
  );
}

/** Nothing is left of a program that was taken back but its entries. */
function Gone({ module, done, page }: { module?: ShownModule; done: Withdrawn | undefined; page: ReviewPage }): VNode {
  const { t: common, number } = useWords();
  const t = reviewTexts(common, page);
  return (
    <>
      <p><a href={linkTo(page)}>← {t.back}</a></p>
      <section class="panel empty">
        <h1>{module ? `${plain(module.module)}, ${t.version(module.version)}` : t.gone}</h1>
        <p role="status"><b>{done ? `✓ ${done.text}` : t.goneText}</b> {done && <a href={linkTo("evidence", { entry: done.receipt })}>{t.entry(number(done.receipt))}</a>}</p>
      </section>
    </>
  );
}

export const isHash = (text: string): boolean => /^[0-9a-f]{64}$/.test(text);

interface Review {
  hash: string;
  who: Who;
  page: ReviewPage;
}

/** Opening a release records that the party has seen it, which staff cannot do. */
export function One(review: Review): VNode {
  const { pages } = useWords().t;
  return review.who.staff ? <><h1>{pages[review.page]}</h1><NotForStaff /></> : <Opened {...review} />;
}

function Opened({ hash, who, page }: Review): VNode {
  const [count, setCount] = useState(0);
  const { value, refusal, again } = useCall(() => callJson<ShownModule>(`v1/modules/${hash}`), [hash, count]);
  const [done, setDone] = useState<Withdrawn>();
  if (done || refusal?.code === "module.unknown") return <Gone {...(value && { module: value })} done={done} page={value ? pageOf(value) : page} />;
  if (!value) return refusal ? <RefusalPanel refusal={refusal} again={again} /> : <Busy text="…" />;
  return <WithLog>{(log) => <Shown shown={value} plan={log.adoptions[0]!.plan} who={who} again={() => setCount(count + 1)} withdrawn={setDone} />}</WithLog>;
}

export default function Modules(): VNode {
  const hash = useRoute().get("hash");
  return <WithWho isFor={({ party }) => party !== ""}>{(who) => (isHash(hash) ? <One key={hash} hash={hash} who={who} page="modules" /> : <List />)}</WithWho>;
}
