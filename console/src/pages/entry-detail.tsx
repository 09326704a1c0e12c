import type { ComponentChildren, VNode } from "preact";

import type { Plan } from "../agreement/plan";
import { ask } from "../log/client";
import { disclosedBy, indexedFieldsOf } from "../log/disclosed";
import { type Entry, isCondition } from "../log/entry";
import { isWithheld, privateMembersOf } from "../log/private";
import { Gives } from "../parts/gives";
import { plain } from "../parts/plain";
import { linkTo, useAnswer, useWords } from "../state";
import { sentence, ticketOf } from "./sentence";
import { accessOfTicket, Decision, Engineer, useEngineers } from "./ticket-told";

/** The ticket that the entry `index` asks for, as it stands in a log of this size. */
function TicketNow({ index, size }: { index: number; size: number }): VNode | null {
  const words = useWords(), { t } = words;
  const { value } = useAnswer((signal) => ask("ticket", { index }, undefined, signal), [index, size]);
  const engineers = useEngineers(value ? [value.ticket] : [], value?.engineers ?? {});
  if (!value) return null;
  const { ticket } = value;
  const rows: [string, ComponentChildren][] = [
    [t.admins.report.who, <>{plain(ticket.party)}<Engineer ticket={ticket} of={engineers} /></>], [t.admins.report.why, plain(ticket.purpose)],
    [t.admins.report.access, accessOfTicket(ticket, words)], [t.admins.report.decision, <Decision ticket={ticket} now={Date.now()} />],
  ];
  return <><h3>{t.tickets.name(ticket.ticket)}</h3><dl class="facts ticket-told">{rows.map(([name, fact]) => <div key={name}><dt>{name}</dt><dd>{fact}</dd></div>)}</dl></>;
}

/** What an entry says, in words and as it stands in the log. */
export function EntryDetail({ index, size, raw, plans, close }: { index: number; size: number; raw: string; plans: Plan[]; close: () => void }): VNode {
  const words = useWords();
  const { t, number, moment, party, reason, duration } = words;
  const entry = JSON.parse(raw) as Entry, ticket = ticketOf(entry), asked = entry.kind === "ticket.asked" ? index : ticket;
  const members = Object.entries(entry), isPrivate = ([name]: [string, unknown]): boolean => entry.salt !== undefined && privateMembersOf(entry).includes(name);
  const asJson = (some: typeof members): string => JSON.stringify(Object.fromEntries(some), null, 1).split("\n").map(plain).join("\n");
  const facts = t.evidence.facts, own = t.dataModel.entries, isHold = entry.kind === "hold.placed";
  const revealed = indexedFieldsOf(plans.find(({ version }) => version === entry.agreement), entry);
  const rows: [string, ComponentChildren][] = [
    [facts.time, moment(entry.at)],
    [facts.who, party(entry.party)],
    [facts.to, plain(entry.to ?? "")],
    [entry.kind === "ticket.asked" && entry.subjects === 0 ? t.workloads.one : facts.flow, entry.flow && plain(entry.flow)],
    [t.tickets.one, ticket !== undefined && <a href={linkTo("evidence", { entry: ticket })}>{ticket}</a>],
    [t.dataModel.indexes.index, entry.query && plain(entry.query)],
    [t.files.entries.file, entry.file && plain(entry.file)],
    [t.files.links.label, entry.linked && words.list(entry.linked.map(plain))],
    [t.files.entries.link, entry.link !== undefined && <>{duration(entry.link)}<small>{t.files.entries.linkText}</small></>],
    [isHold ? own.hold : entry.kind === "ticket.asked" || entry.kind === "workload.rights" ? t.admins.pseudonym : facts.person, entry.subject && <><code>{plain(entry.subject)}</code>{isHold && <small>{own.holdText}</small>}</>],
    [own.reference, entry.reference && <>{plain(entry.reference)}<small>{own.referenceText}</small></>],
    [own.until, isHold && moment(entry.until ?? "")],
    [facts.records, entry.records !== undefined && !entry.reference && number(entry.records)],
    [facts.size, entry.size !== undefined && !entry.reference && t.evidence.bytes(number(entry.size))],
    [facts.serial, entry.serial && <code>{plain(entry.serial)}</code>],
    [facts.reason, entry.reason && <>{!isCondition(entry) && reason(entry.reason)} <code>{plain(entry.reason)}</code></>],
    [facts.agreement, <a href={linkTo("agreement", { version: entry.agreement })}>{t.version(entry.agreement)}</a>],
  ];
  return (
    <section class="panel detail" aria-label={t.evidence.number(String(index))}>
      <button type="button" class="close" aria-label={t.agreement.close} onClick={close}>×</button>
      <p class="kicker">{t.evidence.number(number(index))}</p>
      <h2>{sentence(entry, words, plans)}</h2>
      <dl class="facts">
        {rows.filter(([, value]) => value).map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}
      </dl>
      {asked !== undefined && <TicketNow index={asked} size={size} />}
      {entry.gives && (
        <>
          <h3>{facts.gave}</h3>
          <Gives fields={Object.entries(disclosedBy(undefined, entry)).flatMap(([collection, fields]) => Object.entries(fields).map(([field, form]) => ({ collection, field, form })))} />
        </>
      )}
      {revealed.length > 0 && <><h3>{own.revealed}</h3><Gives fields={revealed} /></>}
      <p class="good small">✓ {t.evidence.proved}</p>
      <h3>{t.evidence.raw}</h3>
      <pre tabIndex={0} aria-label={t.evidence.raw}>{asJson(members.filter((member) => !isPrivate(member)))}</pre>
      {isWithheld(entry) && <p class="soft small">{t.partial.withheld}</p>}
      {members.some(isPrivate) && <><h3>{t.partial.part}</h3><pre tabIndex={0} aria-label={t.partial.part}>{asJson(members.filter(isPrivate))}</pre></>}
    </section>
  );
}
