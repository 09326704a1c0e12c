import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";

import { markOf } from "../../agreement/sheet";
import { ENDPOINT_MARK, type Passage } from "../../log/api";
import { ask } from "../../log/client";
import type { Entry } from "../../log/entry";
import type { ChangeTold, DisclosureTold, EmergencyTold, Figure, HandledTold, Made as Counted, RecipientTold, Right, Told, Trace } from "../../log/report";
import type { Engineers, TicketTold } from "../../log/tickets";
import { HowTo } from "../../parts/command";
import { CountryFilter, CountryNotice, useCountry } from "../../parts/country-filter";
import { CountryTotals } from "../../parts/country-totals";
import { DayField } from "../../parts/day-field";
import { Ends } from "../../parts/ends";
import { Identity } from "../../parts/identity";
import { MarkSign } from "../../parts/marks";
import { PartlyChecked } from "../../parts/partly-checked";
import { isoDay, startOf } from "../../parts/period";
import { plain } from "../../parts/plain";
import { ReplacedKeys } from "../../parts/replaced-keys";
import { Gaps } from "../../parts/gaps";
import { Restores } from "../../parts/restores";
import { save } from "../../parts/save";
import { Busy, TroublePanel, WithLog } from "../../parts/states";
import { Table } from "../../parts/table";
import { Waivers } from "../../parts/waivers";
import { linkTo, type Open, refresh, replaceRoute, useAnswer, useRoute, useWords } from "../../state";
import { kindOf, sentence } from "../sentence";
import { ErasureOutcomes } from "../erasure-outcomes";
import { MirrorNotice } from "../mirror-notice";
import { accessOfTicket, Decision, Engineer, useEngineers } from "../ticket-told";
import { WorkloadTraffic } from "../workloads/endpoints";
import { Administrators } from "./administrators";
import { Bars } from "./bars";
import { narrowTo } from "./narrow";
import { PossibleTransfers } from "./possible-transfers";
import { savePage } from "./save-page";

const DAY = 86_400_000;
/** Browsers read 31 February as a day in March. */
const isDay = (text: string): boolean => !Number.isNaN(Date.parse(text)) && isoDay(Date.parse(text)) === text;

/** Numbered like the table at the end, which has the entries. */
function Source({ of, all }: { of: Trace; all: Trace[] }): VNode {
  return <span class="form">{of.entries === 0 ? "–" : `[${all.indexOf(of) + 1}]`}</span>;
}

/** The entries of these channels name no person. */
const isUnnamed = (channel: string): boolean => channel === "count" || channel === "empty-query";
/** The index, reference or file that ends the name of a figure, such as "count:social@1:follows.followers". */
const detailOf = ({ figure }: Trace): string => figure.split(/[:+]/).slice(2).filter((part) => part.includes(".")).join(", ");

function Disclosures({ label, all, sources }: { label: string; all: DisclosureTold[]; sources: Trace[] }): VNode {
  const { t: { report: t, partial, handovers, colon, files, dataModel: { report: { channels } } }, number, day } = useWords();
  return (
    <Table name={label + colon + t.besides.title} heads={[[t.besides.title], [t.besides.learned], [t.number, true], [t.people, true], [t.first], [t.last], [t.entries]]}>
      {all.map(({ channel, flow, agreement, learned, subjects, first, last, from }) => (
        <tr key={from.figure}>
          <th scope="row" class="channel">{handovers[channel] ?? (channels[channel] ?? (channel === "lookup" ? t.besides.lookup : t.besides.page))(plain(flow))}
            {channel in channels && <small>{plain(detailOf(from))}</small>}
            {channel === "reference" && from.figure.endsWith(":link") && <small>{files.links.label}</small>}<small>{t.version(agreement)}</small></th>
          <td>{flow ? <span lang="en">{learned.map(({ name }) => plain(name)).join(", ")}</span> : t.besides.everything}</td>
          <td class="n">{number(from.entries)}</td><td class="n">{isUnnamed(channel) ? "–" : subjects === null ? partial.unknown : number(subjects)}</td>
          <td class="form">{day(first)}</td><td class="form">{day(last)}</td><td><Source of={from} all={sources} /></td>
        </tr>
      ))}
    </Table>
  );
}

function Recipient({ of, told, sources }: { of: RecipientTold; told: Told; sources: Trace[] }): VNode {
  const { t: common, number, bytes, term, countries, day, list, limit, form: inWords } = useWords();
  const t = common.report;
  const formOf = (form: string): VNode => {
    const mark = markOf(form);
    return <span key={form} class="form">{mark && <MarkSign mark={mark} />} {mark ? common.marks[mark]![0] : common.agreement.never}{mark === "generalised" && common.colon + inWords(form)} </span>;
  };
  // Entries about totals name nobody, so there is nothing to count.
  const counted = (count: Figure, releases: number): string => (count === null ? common.partial.unknown : count === 0 && releases > 0 ? "–" : number(count));
  const name = plain(of.party.name), isRepeated = told.recipients.some((other) => other !== of && other.party.name === of.party.name);
  const disclosures = told.disclosures.filter(({ from }) => of.figures.includes(from.figure));
  const isInCounts = (name: string): boolean => disclosures.some(({ channel, learned }) => channel === "count" && learned.some(({ category }) => category === name));
  const label = isRepeated ? `${name} (${[plain(of.party.legal_name ?? ""), countries(of.party.countries ?? [])].filter(Boolean).join(", ")})` : name;
  return (
    <section aria-label={label}>
      <h3>{name} <span class={of.abroad ? "abroad-tag" : "soft"}>{countries(of.party.countries ?? [])}{of.abroad && `, ${t.abroad}`}</span></h3>
      <Identity legalName={of.party.legal_name} contact={of.party.contact} />
      {of.party.safeguard && <p class="soft">{common.agreement.safeguard(plain(of.party.safeguard))}</p>}
      {of.releases > 0 && <p>{of.records === null || of.subjects === null || of.bytes === null ? common.partial.releases(of.releases, number(of.releases))
        : t.sum(of.releases, number(of.releases), common.records(of.records, number(of.records)), of.subjects, number(of.subjects), bytes(of.bytes))}</p>}
      <Table name={label + common.colon + t.category} heads={[[t.category], [t.form], [t.people, true], [t.disclosures, true]]}>
        {of.categories.map(({ category, forms, subjects, releases }) => (
          <tr key={category}><th scope="row">{category ? term(category) : <>{t.uncategorised}<small>{t.uncategorisedText}</small></>}</th><td>{forms.map(formOf)}</td><td class="n">{isInCounts(category) ? common.dataModel.report.anybody : counted(subjects, releases)}</td><td class="n">{number(releases)}</td></tr>
        ))}
      </Table>
      {of.releases > 0 && <Table name={label + common.colon + t.flow} heads={[[t.flow], [t.use], [t.releases, true], [t.records, true], [t.people, true], [t.first], [t.last], [t.entries]]}>
        {told.flows.filter(({ from }) => of.figures.includes(from.figure)).map((flow) => (
          <tr key={flow.from.figure}>
            <th scope="row">{plain(flow.flow)}<small>{t.version(flow.agreement)}</small></th>
            <td>{flow.use ? term(flow.use) : t.undeclared}{flow.limits.length > 0 && <small>{list(flow.limits.map(limit))}</small>}{flow.contained > 0 && <small>{t.contained(flow.contained, number(flow.contained))}</small>}</td>
            <td class="n">{number(flow.releases)}</td><td class="n">{counted(flow.records, flow.subjects ? 0 : flow.releases)}</td><td class="n">{counted(flow.subjects, flow.releases)}</td>
            <td class="form">{day(flow.first)}</td><td class="form">{day(flow.last)}</td><td><Source of={flow.from} all={sources} /></td>
          </tr>
        ))}
      </Table>}
      {disclosures.length > 0 && <Disclosures label={label} all={disclosures} sources={sources} />}
      {disclosures.some(({ channel }) => isUnnamed(channel)) && <p class="soft small">{common.dataModel.report.unnamed}</p>}
    </section>
  );
}

function Emergencies({ emergencies }: { emergencies: EmergencyTold[] }): VNode {
  const { t: { report: t }, moment, list, number } = useWords();
  const heads: [string, boolean?][] = [[t.flow], [t.emergencies.purpose], [t.emergencies.since], [t.emergencies.until], [t.signed], [t.releases, true], [t.emergencies.review], [t.entries, true]];
  return (
    <Table name={t.emergencies.title} heads={heads}>
      {emergencies.map((one) => (
        <tr key={one.entry}>
          <th scope="row">{plain(one.flow)}</th><td>{plain(one.purpose) || "–"}</td><td class="form">{moment(one.since)}</td><td class="form">{moment(one.until)}</td>
          <td>{list(one.signed_by.map(plain))}</td><td class="n">{number(one.releases)}</td>
          <td class={one.reviewed ? "" : "refused"}>{one.reviewed ? t.emergencies.reviewed(list(one.reviewed_by.map(plain)), plain(one.review)) : t.emergencies.unreviewed}</td>
          <td class="n"><a href={linkTo("evidence", { entry: one.entry })}>{number(one.entry)}</a></td>
        </tr>
      ))}
    </Table>
  );
}

function Tickets({ tickets, engineers, now }: { tickets: TicketTold[]; engineers: Engineers; now: number }): VNode {
  const words = useWords(), { t: { report: t, tickets: own, admins, health, partial, workloads }, moment, number } = words;
  return (
    <Table name={own.title} heads={[[own.one], [t.who], [admins.report.access], [t.use], [admins.report.decision], [t.people, true], [t.releases, true]]}>
      {tickets.map((one) => (
        <tr key={one.ticket}>
          <th scope="row"><a href={linkTo("evidence", { entry: one.ticket })}>{one.ticket}</a></th><td>{plain(one.party)}<Engineer ticket={one} of={engineers} /><small>{moment(one.asked)}</small></td>
          <td>{accessOfTicket(one, words)}</td><td>{plain(one.purpose)}</td><td><Decision ticket={one} now={now} /></td>
          <td class="n">{one.workload ? workloads.logs.anybody : one.subjects === null ? partial.unknown : health.limits.of(number(one.subjects), number(one.subjects_at_most))}</td>
          <td class="n">{one.reads !== undefined ? workloads.logs.reads(number(one.reads)) : one.releases === null ? partial.unknown : number(one.releases)}</td>
        </tr>
      ))}
    </Table>
  );
}

function Changes({ changes, log }: { changes: ChangeTold[]; log: Open }): VNode {
  const words = useWords();
  const { t: common, moment, list, number, party } = words;
  const t = common.report;
  const nameOf = (key: string): string => log.adoptions.flatMap(({ plan }) => plan.parties).find((one) => one.key === key)?.name ?? key.split("+")[0]!;
  const says = (change: ChangeTold): string => (["agreement.adopted", "order.given", "emergency.ended", "notices.reported", "workload.accessed"].includes(change.kind) || change.result !== undefined || change.notices !== undefined
    ? sentence({ ...change, party: change.by, agreement: change.version ?? 0 } as Entry, words)
    : `${kindOf({ kind: change.kind, ...(change.name && { module: change.name }) }, words, log.adoptions.map(({ plan }) => plan))}${change.name ? common.colon + plain(change.name) : ""}${change.version ? `, ${t.version(change.version)}` : ""}`);
  return (
    <Table name={t.changes} heads={[[t.when], [t.change], [t.by], [t.signed], [t.entries, true]]}>
      {changes.map((change) => (
        <tr key={change.entry}>
          <td class="form">{moment(change.at)}</td>
          <td>{says(change)}{change.in_period === false && <small>{t.before}</small>}</td>
          <td>{party(change.by)}</td><td>{list((change.signed_by ?? []).map((key) => plain(nameOf(key)))) || "–"}</td>
          <td class="n"><a href={linkTo("evidence", { entry: change.entry })}>{number(change.entry)}</a></td>
        </tr>
      ))}
    </Table>
  );
}

/** A party is listed once for each place in which an agreement had it. */
const countParties = (recipients: { name: string }[]): number => new Set(recipients.map(({ name }) => name)).size;

function Whole({ evidence, made, covered, engineers: known, told, forged, unrevealed, restores, gaps, holders, traffic, staffAccess, log, since, until }: Counted & { log: Open; since: number; until: number }): VNode {
  const { t: common, number, countries, terms, day, moment, duration, party, list, reason, operation } = useWords();
  const t = common.report, country = useCountry(), now = Date.parse(made.at), engineers = useEngineers(told.tickets, known);
  const { rights } = told, erasures = rights.erasures ?? [];
  // In a period before the first agreement nobody was named yet.
  const first = log.adoptions.at(-1)!.plan, trustee = first.parties.find(({ role }) => role === "trustee")?.name ?? "";
  const others = [
    ...Object.keys(t.asked).map((name) => rights[name as Right]),
    told.sign_ins.subjects.from, told.sign_ins.parties.from, ...rights.passed_on.map(({ from }) => from), ...told.deposits.map(({ from }) => from), ...told.handled.map(({ from }) => from), ...told.retention.map(({ from }) => from),
  ];
  const sources = [...[...told.flows, ...told.disclosures, ...told.refusals].map(({ from }) => from), ...(country ? [] : others)].filter(({ entries }) => entries > 0);
  const isYear = isoDay(since).endsWith("-01-01") && isoDay(until) === `${new Date(since).getUTCFullYear() + 1}-01-01`;
  const days: Record<string, number> = {};
  for (const flow of told.flows) for (const [name, count] of Object.entries(flow.releases_by_day)) days[name] = (days[name] ?? 0) + count;
  const requests = told.refusals.reduce((sum, refusal) => sum + refusal.requests, 0);
  const slowest = Math.max(...erasures.map(({ took_ms: took }) => took ?? 0)), open = erasures.filter(({ done }) => !done).length;
  const custody = (handled: HandledTold): VNode => {
    const did = t.did[handled.what];
    return <tr key={handled.from.figure}><th scope="row">{plain(handled.collection)}</th><td>{typeof did === "function" ? did(party(handled.party.name)) : did}</td>
      <td class="n">{handled.count === null ? common.partial.unknown : number(handled.count)}</td><td><Source of={handled.from} all={sources} /></td></tr>;
  };
  const [plan = first, ...earlier] = log.adoptions.filter(({ at }) => Date.parse(at) < until).map((adoption) => adoption.plan);
  const changes = log.adoptions.filter(({ at }) => Date.parse(at) >= since && Date.parse(at) < until).length;
  const inPeriod = [plan, ...earlier.slice(0, changes)], tickets = told.tickets.filter(({ staff }) => !staff);
  const reached = [
    ...told.recipients.map(({ party: { name }, abroad }) => ({ name, abroad })),
    ...traffic.filter((passage) => passage.party).map((passage) => ({ name: passage.party, abroad: passage.place?.abroad })),
    ...staffAccess.flatMap(({ to, abroad }) => (to ? [{ name: to, abroad }] : [])),
  ];
  const tiles: [string, string][] = [
    [t.tiles.releases, number(told.recipients.reduce((sum, { releases }) => sum + releases, 0))], [t.tiles.recipients, number(countParties(reached))],
    [t.tiles.abroad, number(countParties(reached.filter(({ abroad }) => abroad)))], [t.tiles.refused, number(requests)],
  ];
  if (!country) tiles.push([t.tiles.erasures, number(rights["erasure-asked"].entries)]);
  const linkFor = (code: string): string => linkTo("report", { from: isoDay(since), to: isoDay(until - 1), country: code });
  return (
    <>
      <h1>{isYear ? t.whole(isoDay(since).slice(0, 4)) : t.heading(day(since), day(until - 1))}</h1>
      <p class="lead">{t.lead(plain(told.trustee || trustee), countries([plan.subjectsCountry]))}</p>
      <p class="soft">{t.utc} {t.made(moment(made.at), moment(made.evidence_until))}</p>
      {forged.length > 0 && <p class="panel bad" role="alert">{t.forged(forged.length, number(forged.length))} {list(forged.slice(0, 20).map(number))}</p>}
      {!covered && <p class="panel off">{t.uncovered}</p>}
      {told.entries > 0 && <p class="good">✓ {t.proved(number(told.entries))}</p>}
      {covered && told.entries + forged.length + gaps.length + restores.length === 0 && <p class="good">✓ {t.quiet}</p>}
      {unrevealed.length > 0 && <p class="panel bad" role="alert">{common.partial.faults(list(unrevealed.slice(0, 20).map(String)))}</p>}
      {told.withheld > 0 && <div class="panel off"><PartlyChecked count={told.withheld} /></div>}
      <Gaps gaps={gaps} />
      <Restores restores={restores} />
      <MirrorNotice plan={plan} />
      {told.replaced_keys.length > 0 && <div class="panel off"><ReplacedKeys keys={told.replaced_keys} /></div>}
      <CountryNotice plans={[plan, ...earlier]} more={common.parties.countries.report} />
      <dl class="tiles panel">{tiles.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
      <PossibleTransfers country={country} made={{ told, restores, gaps, holders, staffAccess }} since={since} until={until} plans={inPeriod} />
      <Waivers waivers={inPeriod.flatMap(({ waivers }) => waivers)} />
      <Bars since={since} until={until} days={days} />
      <ErasureOutcomes log={log} />

      <h2>{t.received}</h2>
      <CountryTotals totals={told.countries} plans={[plan, ...earlier]} link={linkFor} />
      {told.recipients.length === 0 && <p>{country ? common.parties.countries.reportNone : t.nothing}{traffic.length > 0 && ` ${common.workloads.trafficBelow}`}</p>}
      {told.recipients.map((recipient) => <Recipient key={recipient.figures[0]} of={recipient} told={told} sources={sources} />)}
      <WorkloadTraffic plan={plan} traffic={{ passages: traffic, earlier, since, until }} country={country} />
      <Administrators told={told} engineers={engineers} now={now} hasTerm={inPeriod.some(({ workloads }) => workloads.some(({ staff }) => staff))} />

      <h2>{t.refusals}</h2>
      {told.refusals.length === 0 ? <p>{t.none}</p> : (
        <Table name={t.refusals} heads={[[t.who], [t.what], [t.why], [t.requests, true], [t.first], [t.last], [t.entries]]}>
          {told.refusals.map((refusal) => (
            <tr key={refusal.from.figure}>
              <th scope="row">{party(refusal.party.name)}</th>
              <td>{refusal.flow ? plain(refusal.flow) : operation(refusal.operation)}{refusal.categories.length > 0 && <small>{terms(refusal.categories)}</small>}</td>
              <td>{reason(refusal.reason)}<small><code>{plain(refusal.reason)}</code></small></td>
              <td class="n">{number(refusal.requests)}</td><td class="form">{day(refusal.first)}</td><td class="form">{day(refusal.last)}</td><td><Source of={refusal.from} all={sources} /></td>
            </tr>
          ))}
        </Table>
      )}

      {!country && <>
        <h2>{t.emergencies.title}</h2>
        {told.emergencies.length === 0 ? <p>{t.emergencies.none}</p> : <Emergencies emergencies={told.emergencies} />}

        {tickets.length > 0 && <><h2>{common.tickets.title}</h2><Tickets tickets={tickets} engineers={engineers} now={now} /></>}

        <h2>{t.changes}</h2>
        {told.changes.length === 0 ? <p>{t.none}</p> : <Changes changes={told.changes} log={log} />}

        <Ends ends={told.ends} />

        <h2>{t.rights}</h2>
        <Table name={t.rights} heads={[[t.request], [t.number, true], [t.entries]]}>
          {Object.entries(t.asked).map(([name, title]) => {
            const trace = rights[name as Right];
            return <tr key={name}><th scope="row">{title}</th><td class="n">{number(trace.entries)}</td><td><Source of={trace} all={sources} /></td></tr>;
          })}
          {([[t.signedIn.subjects, told.sign_ins.subjects.from], [t.signedIn.parties, told.sign_ins.parties.from]] as const).map(([title, trace]) => (
            <tr key={title}><th scope="row">{title}</th><td class="n">{number(trace.entries)}</td><td><Source of={trace} all={sources} /></td></tr>
          ))}
        </Table>
        {!rights.erasures && rights["erasure-asked"].entries > 0 && <p>{common.partial.erasures}</p>}
        {slowest > 0 && <p>{t.took(duration(slowest / 1000))}</p>}
        {open > 0 && <p class="refused">{t.unfinished(open, number(open))}</p>}
        {rights.passed_on.map((passed) => (
          <p key={passed.from.figure}>{passed.subjects === null ? common.partial.passedOn(plain(passed.party.name), passed.from.entries, number(passed.from.entries))
            : t.passedOn(plain(passed.party.name), number(passed.from.entries), number(passed.subjects))}</p>
        ))}

        <h2>{t.custody}</h2>
        {told.deposits.length + told.handled.length + told.retention.length === 0 ? <p>{t.none}</p> : (
          <Table name={t.custody} heads={[[t.collection], [t.change], [t.records, true], [t.entries]]}>
            {[...told.deposits, ...told.handled].map(custody)}
            {told.retention.map(({ collection, records, from }) => (
              <tr key={from.figure}><th scope="row">{plain(collection)}</th><td>{t.did["swept"] as string}</td><td class="n">{number(records)}</td><td><Source of={from} all={sources} /></td></tr>
            ))}
          </Table>
        )}
      </>}

      {sources.length > 0 && (
        <>
          <h2>{t.sources}</h2>
          <Table name={t.sources} heads={[[t.place, true], [t.figure], [t.entries, true], [t.which]]}>
            {sources.map((trace, i) => (
              <tr key={trace.figure}>
                <td class="n">[{i + 1}]</td><td><code>{plain(trace.figure)}</code></td><td class="n">{number(trace.entries)}</td>
                <td>{trace.runs.slice(0, 12).map(([first, last]) => (first === last ? String(first) : `${first}–${last}`)).join(", ")}
                  {trace.runs.length + trace.more_runs > 12 && ` ${t.more(number(trace.runs.length + trace.more_runs - 12))}`}</td>
              </tr>
            ))}
          </Table>
        </>
      )}

      <h2>{t.evidence}</h2>
      <dl class="facts">
        <div><dt>{t.origin}</dt><dd><code>{plain(evidence.origin)}</code></dd></div>
        <div><dt>{t.root}</dt><dd><code>{evidence.root}</code> {t.size(number(evidence.size))}</dd></div>
        <div><dt>{t.key}</dt><dd><code>{plain(evidence.key)}</code></dd></div>
      </dl>
      <p class="soft">{t.left} <HowTo page="oversee/report" line={`holdfast report ${new URL("./log", document.baseURI).href} --from ${isoDay(since)} --to ${isoDay(until - 1)} --party KEY …`} /></p>
    </>
  );
}

const trafficToJson = ({ flow, party, place, connections, bytes, isPartial }: Passage): object =>
  ({ endpoint: flow.slice(ENDPOINT_MARK.length), party, ...place, connections: isPartial && !connections ? null : connections, sent_bytes: isPartial ? null : bytes });

const PRESETS = [["today", "day", 0], ["lastWeek", "week", -1], ["thisMonth", "month", 0], ["thisYear", "year", 0], ["lastYear", "year", -1]] as const;

function Made({ log }: { log: Open }): VNode {
  const { t: { report: t }, number } = useWords();
  const route = useRoute(), country = useCountry(), page = useRef<HTMLElement>(null);
  const newest = Date.parse(log.opened.newest), year = new Date(newest).getUTCFullYear();
  const from = route.get("from") || `${year}-01-01`, to = route.get("to") || `${year}-12-31`;
  const since = Date.parse(from), until = Date.parse(to) + DAY;
  const [done, setDone] = useState({ done: 0, all: 0 });
  const areDays = isDay(from) && isDay(to), isPeriod = areDays && since < until;
  // The report stays as it was made while the log grows, until its reader wants the new entries.
  const [round, setRound] = useState(0);
  const { version, isAudited } = log.opened;
  const { value, trouble } = useAnswer((signal) => (isPeriod ? ask("report", { since, until }, setDone, signal) : Promise.resolve(undefined)), [since, until, version, isAudited, round]);
  const fresh = value ? log.opened.size - value.evidence.size : 0;
  const go = (first: string, last: string): void => replaceRoute("report", { from: first, to: last, country });
  const show = (unit: (typeof PRESETS)[number][1], steps: number): void => {
    const first = startOf(unit, Date.now(), steps);
    location.hash = linkTo("report", { from: isoDay(first), to: isoDay(startOf(unit, first, 1) - 1), country }); // a step that the browser can take back
  };
  const name = `${from}-${to}`;
  const saveJson = (): void => {
    if (!value) return;
    save(`${name}.json`, "application/json", JSON.stringify({ report: 1, period: { from, to }, evidence: value.evidence, made: value.made, covered: value.covered,
                                                              forged: value.forged, unrevealed: value.unrevealed, restores: value.restores, gaps: value.gaps, ...value.told,
                                                              ...(value.traffic.length > 0 && { workload_traffic: value.traffic.map(trafficToJson) }) }, null, 1));
  };
  return (
    <>
      <form class="tools making" onSubmit={(event) => event.preventDefault()}>
        <label class="field">{t.from}<DayField value={from} change={(day) => day && go(day, to)} /></label>
        <label class="field">{t.to}<DayField value={to} change={(day) => day && go(from, day)} /></label>
        <span class="buttons presets">
          {PRESETS.map(([label, unit, steps]) => <button key={label} type="button" class="quiet" onClick={() => show(unit, steps)}>{t[label]}</button>)}
        </span>
        <CountryFilter plans={log.adoptions.map(({ plan }) => plan)} choose={(code) => { location.hash = linkTo("report", { from, to, country: code }); }} />
        <span class="buttons">
          <button type="button" disabled={!value} onClick={() => print()}>{t.print}</button>
          <button type="button" disabled={!value} onClick={() => page.current && savePage(page.current, page.current.querySelector("h1")?.textContent ?? t.title, `${name}${country && `-${country}`}.html`)}>{t.html}</button>
          <button type="button" disabled={!value} onClick={saveJson}>{t.json}</button>
        </span>
      </form>
      {fresh > 0 && <p class="tools panel off newer" role="status">{t.newer(fresh, number(fresh))} <button type="button" onClick={() => void refresh().then(() => setRound(round + 1))}>{t.update}</button></p>}
      {!isPeriod && <p class="verdict bad" role="alert">{areDays ? t.order : t.noDay}</p>}
      {trouble && <TroublePanel trouble={trouble} />}
      {!value && !trouble && isPeriod && <Busy text={t.counting(number(done.done), number(done.all))} />}
      {value && <article ref={page} class="report"><Whole {...narrowTo(country, value)} log={log} since={since} until={until} /></article>}
    </>
  );
}

export default function Report(): VNode {
  return <WithLog refreshFirst>{(log) => <Made log={log} />}</WithLog>;
}
