import type { VNode } from "preact";

import { collectionNamed } from "../../agreement/data-model";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { Busy, WithLog } from "../../parts/states";
import { WithWho } from "../../parts/with-who";
import { call, useCall, useSession, type Who } from "../../session/session";
import { type Open, useRoute, useWords } from "../../state";
import { History } from "../custody/history";
import { Channels } from "./channels";
import { CollectionCard } from "./collection";
import { Contacts } from "./contacts";
import { Destinations } from "./destinations";
import { Erase, Erased, useErased } from "./erase";
import { ErasureReceipt } from "./erasure-receipt";
import { type Collection, type FieldTypes, hasFiles, type Held, readHeld, toCsv } from "./held";
import { Keyholders } from "./keyholders";
import { OwnVerdict, useOwnEntries } from "./own-entries";
import { ReceivedCard } from "./received";
import { SaveArchive } from "./save-archive";
import { Says } from "./says";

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

function Take({ copy, saveAll, typesOf }: { copy: Copy; saveAll: () => void; typesOf: (collection: string) => FieldTypes }): VNode {
  const { t: { myData: { take: t }, dataModel: { mine }, files }, called } = useWords();
  const collections = Object.entries(copy.held.collections).filter(([, { records }]) => records.length > 0);
  return (
    <>
      <h2>{t.title}</h2>
      <p class="soft">{t.text}</p>
      {hasFiles(copy.held, typesOf) ? (
        <>
          <p>{files.mine.zipText}</p>
          <div class="buttons save-all"><SaveArchive subject={copy.held.subject} look="main" /><button type="button" onClick={saveAll}>{files.mine.json}</button></div>
        </>
      ) : <p><button type="button" class="main" onClick={saveAll}>{t.json}</button></p>}
      <p>{t.csvText}</p>
      <p class="buttons">
        {collections.map(([name, collection]) => (
          <button key={name} type="button" onClick={() => save(`${name}.csv`, "text/csv;charset=utf-8", toCsv(collection, typesOf(name)))}>{t.csv(called(name))}</button>
        ))}
        {Object.entries(copy.held["referenced-in"] ?? {}).filter(([, { records }]) => records.length > 0).map(([name, collection]) => (
          <button key={`referenced ${name}`} type="button" onClick={() => save(`referenced-in-${name}.csv`, "text/csv;charset=utf-8", toCsv(collection, typesOf(name)))}>{mine.csv(called(name))}</button>
        ))}
      </p>
    </>
  );
}

function Everything({ copy, log, again }: { copy: Copy; log: Open; again: () => void }): VNode {
  const { t: { myData: t, workloads, dataModel: { mine } }, term, called } = useWords();
  const { held } = copy, { plan } = log.adoptions[0]!, own = useOwnEntries(held, log.opened.size);
  const collections = Object.entries(held.collections).filter(([, { records }]) => records.length > 0);
  const others = Object.entries(held["referenced-in"] ?? {});
  const typesOf = (name: string): FieldTypes => Object.fromEntries(collectionNamed(plan, name)?.fields.map((field) => [field.name, field.type]) ?? []);
  const card = ([name, collection]: [string, Collection]): VNode => (
    <CollectionCard key={name} person={held.subject} name={name} collection={collection} types={typesOf(name)} />
  );
  const saveAll = (): void => save("my-data.json", "application/json", copy.text);
  const trustee = plan.parties.find(({ role }) => role === "trustee")?.name ?? "";
  const nameOf = (collection: string, field: string): string => {
    const category = (held.collections[collection] ?? held["referenced-in"]?.[collection])?.categories[field];
    return category ? term(category) : called(field);
  };
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead(plain(trustee))}</p>
      {plan.mirror.party && <p class="panel">{workloads.mine.mirror}</p>}
      {held.restricted && <p class="panel off" role="status">{t.paused}</p>}
      <h2>{t.held.title}</h2>
      {collections.length === 0 && <p class="panel">{t.held.nothing}</p>}
      {collections.map(card)}
      {others.length > 0 && <><h2>{mine.title}</h2><p class="soft">{mine.text}</p>{others.map(card)}</>}
      <h2>{t.got.title}</h2>
      {held.recipients.length === 0 ? <p class="panel">{t.got.nothing}</p> : (
        <>
          <p class="soft">{t.got.text}</p>
          <ul class="cards wide">
            {held.recipients.toSorted((a, b) => b.last.localeCompare(a.last)).map((received, i) => (
              <ReceivedCard key={`${i} ${received.first}`} held={held} own={own.value} received={received} nameOf={nameOf}
                isAbroad={received.abroad ?? (received.countries ?? []).some((country) => !plan.home.includes(country))} />
            ))}
          </ul>
        </>
      )}
      <OwnVerdict own={own} />
      <Destinations workloads={held.workloads ?? []} />
      <Keyholders plan={plan} />
      <History holders={held.holders ?? []} heading="h2" />
      <Channels all={held.channels?.filter(({ rehearsal }) => !rehearsal) ?? []} plan={plan} />
      <Contacts parties={held.parties ?? []} />
      <Take copy={copy} saveAll={saveAll} typesOf={typesOf} />
      <Says held={held} plan={plan} again={again} />
      {(held.workloads || plan.mirror.party) && <p class="soft">{workloads.mine.choices}</p>}
      <Erase held={held} hasFiles={hasFiles(held, typesOf)} saveAll={saveAll} />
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
