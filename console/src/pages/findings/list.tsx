import type { VNode } from "preact";
import { useId } from "preact/hooks";

import { useServerText } from "../../parts/command";
import { plain } from "../../parts/plain";
import { pagesOf } from "../../roles";
import { useSession, type Who } from "../../session/session";
import { linkTo, type Open, useLog, useWords } from "../../state";
import { TicketFacts, useTickets } from "../tickets/facts";
import type { Ticket } from "../tickets/ticket";
import { Acknowledge } from "./acknowledge";
import { actionsOf } from "./actions";
import { describe } from "./describe";
import { type Finding, isResolved } from "./finding";
import "./list.css";

const LEVELS = { critical: "bad", warning: "soon", info: "note" } as const;
const SIGNS = { bad: "✕", soon: "▲", note: "●" };

/** A severity as a shape and a word, so that it does not depend on colour. */
export function Level({ level }: { level: keyof typeof SIGNS }): VNode {
  return (
    <p class="kicker">
      <span aria-hidden="true">{SIGNS[level]}</span> {useWords().t.health.level[level]}
    </p>
  );
}

function Row({ finding, who, ticket }: { finding: Finding; who: Who; ticket: Ticket | undefined }): VNode {
  const words = useWords();
  const { findings: t, evidence } = words.t;
  const serverText = useServerText();
  const id = useId();
  const log = useLog();
  const plan = log.phase === "open" ? log.adoptions[0]?.plan : undefined;
  const pages = pagesOf(useSession()).map((page) => linkTo(page));
  const actions = plan ? actionsOf(t.actions, finding, plan, who, pages) : [];
  const { kind, severity, parties, entries, since, reported_by: reporter, revision, acknowledged } = finding;
  const described = describe(words, finding);
  const mayAcknowledge = revision !== undefined && !acknowledged && !who.staff;
  const actors = words.list(parties.map((party) => (party === who.party ? t.you(plain(party)) : plain(party))));
  return (
    <li class={`panel finding ${acknowledged ? "note" : LEVELS[severity]}`} data-kind={kind}>
      {isResolved(finding) ? <p class="kicker">✓ {t.resolved}</p> : <Level level={LEVELS[severity]} />}
      {described ? (
        <>
          <h3>{described.title}</h3>
          <p id={id}>{described.text}</p>
        </>
      ) : (
        <h3 id={id} lang="en">
          {serverText(finding.text)}
        </h3>
      )}
      {ticket && <TicketFacts one={ticket} />}
      {reporter && (
        <p class="self-reported small">
          <b>{t.selfReported}</b> {t.reporters[reporter] ?? plain(reporter)}
        </p>
      )}
      <p class="finding-facts soft small">
        {actors && <b>{t.actors(actors)}</b>}
        {Date.parse(since) > 0 && <time dateTime={since}>{words.moment(since)}</time>}
        {entries.map((entry) => (
          <a key={entry} href={linkTo("evidence", { entry })}>
            {evidence.number(words.number(entry))}
          </a>
        ))}
      </p>
      {acknowledged && (
        <p>
          <a href={linkTo("evidence", { entry: acknowledged.receipt })}>{t.acknowledge.done(words.moment(acknowledged.at))}</a>
          {words.t.colon}
          <bdi>{plain(acknowledged.note)}</bdi>
        </p>
      )}
      {(actions.length > 0 || mayAcknowledge) && (
        <div class="buttons">
          {actions.map(([label, link]) => (
            <a key={label} class="button" href={link} rel="noreferrer" aria-describedby={id}>
              {label}
            </a>
          ))}
          {mayAcknowledge && <Acknowledge revision={revision} about={described?.text ?? serverText(finding.text)} />}
        </div>
      )}
    </li>
  );
}

type Rows = (tickets?: Ticket[]) => VNode[];
const WithTickets = ({ log, rows }: { log: Open; rows: Rows }): VNode => <>{rows(useTickets(log).value)}</>;

export function FindingList({ title, findings, who }: { title: string; findings: Finding[]; who: Who }): VNode | null {
  const log = useLog();
  if (findings.length === 0) return null;
  const rows: Rows = (tickets) =>
    findings.map((one) => (
      <Row key={one.id} finding={one} who={who} ticket={tickets?.find(({ ticket }) => String(ticket) === one.values["ticket"])} />
    ));
  return (
    <>
      <h2>{title}</h2>
      <ul class="findings">
        {log.phase === "open" && findings.some(({ values }) => values["ticket"]) ? <WithTickets log={log} rows={rows} /> : rows()}
      </ul>
    </>
  );
}
