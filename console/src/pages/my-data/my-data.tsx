import type { VNode } from "preact";

import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { Busy, WithLog } from "../../parts/states";
import { Waivers } from "../../parts/waivers";
import { WithWho } from "../../parts/with-who";
import { call, useCall, useSession, type Who } from "../../session/session";
import { type Open, useRoute, useWords } from "../../state";
import { History, otherHolders } from "../custody/history";
import { Actions } from "./actions";
import { AppCopy } from "./app-copy";
import { Channels } from "./channels";
import { CodeHolders } from "./code-holders";
import { Contacts } from "./contacts";
import { Destinations } from "./destinations";
import { Erased, useErased } from "./erase";
import { ErasureReceipt } from "./erasure-receipt";
import { Fold, ShowAll } from "./fold";
import { type Held, readHeld } from "./held";
import { Keyholders } from "./keyholders";
import { Kinds } from "./kinds";
import { MissingFiles } from "./missing-files";
import { OwnVerdict, useOwnEntries } from "./own-entries";
import { Recipients } from "./recipients";
import { PauseExceptions, Says } from "./says";
import { StaffDays } from "./staff-days";
import { Summary } from "./summary";

/** As the server wrote it: the evidence has the digest of these very bytes. */
interface Copy {
  text: string;
  held: Held;
}
/** Each look is an entry in the evidence, so going to another page and back asks no second time. */
let last: { who: Who; copy: Copy } | undefined;

async function fetchCopy(who: Who): Promise<Copy> {
  if (last?.who.subject === who.subject && last.who.until === who.until) return last.copy;
  const text = await (await call(`v1/subjects/${encodeURIComponent(who.subject)}/export`)).text();
  last = { who, copy: { text, held: readHeld(text) } };
  return last.copy;
}

function Everything({ copy, log, again }: { copy: Copy; log: Open; again: () => void }): VNode {
  const { myData: t, mySummary, custody } = useWords().t;
  const { held } = copy, { plan } = log.adoptions[0]!, own = useOwnEntries(held, log.opened.size);
  const { holders = [], workloads = [] } = held;
  return (
    <>
      <h1>{t.title}</h1>
      <Summary held={held} plans={log.adoptions.map((one) => one.plan)} />
      <Actions held={held} plan={plan} saveAll={() => save("my-data.json", "application/json", copy.text)} />
      {held.restricted && <p class="panel off" role="status">{t.paused} <PauseExceptions plan={plan} /></p>}
      <ShowAll />
      <Recipients held={held} plan={plan} own={own.value} />
      <OwnVerdict own={own} />
      <StaffDays access={held["staff-access"] ?? []} />
      <Destinations workloads={workloads} />
      <Waivers waivers={held.waivers?.map((one) => ({ ...one, targets: one.for ? [one.for] : [] })) ?? []} />
      <Kinds held={held} plan={plan} />
      <MissingFiles held={held} />
      <Says held={held} plan={plan} again={again} />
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
  const { value, refusal, again } = useCall(() => fetchCopy(who), [who.subject]);
  if (refusal?.code === "vault.subject.unknown") {
    return <section class="panel empty"><h1>{t.held.nothing}</h1><p>{t.held.nothingText}</p></section>;
  }
  const fresh = (): void => {
    last = undefined;
    again();
  };
  if (!value) return refusal ? <RefusalPanel refusal={refusal} again={fresh} /> : <Busy text={t.looking} />;
  return (
    <>
      {refusal && <RefusalPanel refusal={refusal} again={fresh} />}
      <WithLog>{(log) => <Everything copy={value} log={log} again={fresh} />}</WithLog>
    </>
  );
}

export default function MyData(): VNode {
  const erased = useErased(), session = useSession(), token = useRoute().get("receipt");
  if (token) return <ErasureReceipt token={token} />;
  if (erased && session.phase === "out") return <Erased {...erased} />;
  return <WithWho isFor={({ subject }) => subject !== ""}>{(who) => <Mine who={who} />}</WithWho>;
}
