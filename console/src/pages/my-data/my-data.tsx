import type { VNode } from "preact";

import { RefusalPanel } from "../../parts/refusal";
import { Busy, WithLog } from "../../parts/states";
import { Waivers } from "../../parts/waivers";
import { WithWho } from "../../parts/with-who";
import { ownErasure, type Who } from "../../session/session";
import { type Open, useRoute, useWords } from "../../state";
import { History, otherHolders } from "../custody/history";
import { Actions } from "./actions";
import { AppCopy } from "./app-copy";
import { Channels } from "./channels";
import { CodeHolders } from "./code-holders";
import { Contacts } from "./contacts";
import { type Copy, type Source, useCopy } from "./copy";
import { Destinations } from "./destinations";
import { Erased, readErasure, Unconfirmed } from "./erase";
import { ErasureReceipt } from "./erasure-receipt";
import { Fold, ShowAll } from "./fold";
import { Keyholders } from "./keyholders";
import { Kinds } from "./kinds";
import { MissingFiles } from "./missing-files";
import { personOf } from "./names";
import { OwnVerdict, useOwnEntries } from "./own-entries";
import { Recipients } from "./recipients";
import { PauseExceptions, Says } from "./says";
import { StaffDays } from "./staff-days";
import { Summary } from "./summary";

function Everything({ copy, source, log }: { copy: Copy; source: Source; log: Open }): VNode {
  const { t: { myData: t, mySummary, custody, retryIn }, moment } = useWords();
  const { held } = copy, { plan } = log.adoptions[0]!, own = useOwnEntries(held, log.opened.size);
  const { holders = [], workloads = [] } = held;
  return (
    <>
      <h1>{t.title}</h1>
      <p>
        <b><bdi>{personOf(held)}</bdi></b><br />
        <span class="soft small">{t.asOf(moment(copy.at))}</span> <button type="button" class="quiet" onClick={() => source.refresh()}>{t.refresh}</button>
      </p>
      {source.refusal && <p class="panel off" role="status">{t.stale} {source.refusal.status === 429 && retryIn(Math.ceil(source.refusal.retryAfter / 60))}</p>}
      <Summary held={held} plans={log.adoptions.map((one) => one.plan)} />
      <Actions held={held} plan={plan} source={source} />
      {held.restricted && <p class="panel off" role="status">{t.paused} <PauseExceptions plan={plan} /></p>}
      <ShowAll />
      <Recipients held={held} plan={plan} own={own.value} />
      <OwnVerdict own={own} />
      <StaffDays access={held["staff-access"] ?? []} />
      <Destinations workloads={workloads} />
      <Waivers waivers={held.waivers?.map((one) => ({ ...one, targets: one.for ? [one.for] : [] })) ?? []} />
      <Kinds held={held} plan={plan} />
      <MissingFiles held={held} />
      <Says held={held} plan={plan} saved={source.refresh} />
      <h2>{mySummary.more}</h2>
      <div class="fold-lines">
        <AppCopy workloads={workloads} isMirrored={plan.mirror.party !== ""} />
        <Keyholders plan={plan} />
        <CodeHolders plan={plan} />
        {otherHolders(holders).length > 0 && <Fold title={custody.history.title}><History holders={holders} /></Fold>}
        <Channels all={held.channels?.filter(({ rehearsal }) => !rehearsal) ?? []} plan={plan} />
        <Contacts parties={held.parties ?? []} />
      </div>
      <p class="soft small">{t.seen}</p>
    </>
  );
}

function Mine({ who }: { who: Who }): VNode {
  const t = useWords().t.myData;
  const source = useCopy(who), { copy, refusal } = source, erasure = readErasure(ownErasure.use());
  const isGone = refusal?.code === "vault.subject.unknown";
  if (erasure && !erasure.done && (isGone || refusal?.code === "subject.erased")) return <Unconfirmed subject={who.subject} />;
  if (isGone) return <section class="panel empty"><h1>{t.held.nothing}</h1><p>{t.held.nothingText}</p></section>;
  if (!copy) return refusal ? <RefusalPanel refusal={refusal} again={() => source.refresh()} /> : <Busy text={t.looking} />;
  return <WithLog>{(log) => <Everything copy={copy} source={source} log={log} />}</WithLog>;
}

export default function MyData(): VNode {
  const erasure = readErasure(ownErasure.use()), route = useRoute();
  const token = /^[\w-]+(\.[\w-]+)*/.exec(route.get("receipt"))?.[0]; // without what a mail program appends
  if (token) return <ErasureReceipt token={token} />;
  // Only the address that the deletion led to shows it, and not the one by which the next person comes.
  if (erasure?.done && route.get("deleted") === erasure.key) return <Erased {...erasure.done} keptReferences={erasure.keptReferences} />;
  return <WithWho isFor={({ subject }) => subject !== ""}>{(who) => <Mine who={who} />}</WithWho>;
}
