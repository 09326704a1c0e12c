import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { type Cell, endpointOf, type Sheet, sheetOf } from "../agreement/analysis";
import { categoryOf } from "../agreement/data-model";
import { endsOf } from "../agreement/ends";
import { linkedFiles } from "../agreement/files";
import type { Party, Plan, Prohibition, Quorum } from "../agreement/plan";
import { hasExternalLinks } from "../agreement/workloads";
import { isAbroad } from "../agreement/sheet";
import type { Adoption } from "../log/api";
import { Claim, WithAnalyses } from "../parts/analysis";
import { countsTowards, CountryFilter, CountryNotice, useCountry } from "../parts/country-filter";
import { Ends, LastDay } from "../parts/ends";
import { lazily } from "../parts/lazily";
import { LinkTerms } from "../parts/link-terms";
import { Legend, MarkSign } from "../parts/marks";
import { plain } from "../parts/plain";
import { WithLog } from "../parts/states";
import { Waivers } from "../parts/waivers";
import { may, useSession } from "../session/session";
import { linkTo, type Open, replaceRoute, useRoute, useWords } from "../state";
import { DataModel } from "./data-model";
import { useStanding } from "./orders/standing";
import { Stopped } from "./orders/stopped";
import { MirrorNotice } from "./mirror-notice";
import { Delegable } from "./staff/delegable";
import { AgreedWorkloads } from "./workloads/terms";

const Ask = lazily(() => import("../parts/ask"));
const Versions = lazily(() => import("./versions"));

interface Chosen {
  category: string;
  party: Party;
  cell: Cell;
}

const SIGN_IN: Record<string, "mail" | "code"> = { "sign-in-mail": "mail", "mailed-code": "code" };
const accessOf = ({ channel }: Cell): "query" | "count" => (channel === "count" ? "count" : "query");

/** Why a category arrives, and the line that says so. */
function Reason({ chosen, plan, show, close }: { chosen: Chosen; plan: Plan; show: (line: number) => void; close: () => void }): VNode {
  const { t, term, number, duration } = useWords();
  const { cell, category, party } = chosen;
  const panel = useRef<HTMLElement>(null);
  useEffect(() => panel.current?.focus(), [chosen]);
  const { because } = t.agreement;
  const flow = plan.flows.find(({ name }) => name === cell.flow), signIn = SIGN_IN[cell.channel];
  const { request, eraseHours = 0 } = flow ?? {};
  const workload = plain(cell.workload ?? ""), endpoint = plain(cell.endpoint ?? ""), use = term(cell.use);
  return (
    <section class="panel reason" ref={panel} tabIndex={-1} aria-label={t.agreement.cell(term(category), plain(party.name), t.marks[cell.mark]![0])}
      onKeyDown={(event) => event.key === "Escape" && close()}>
      <button type="button" class="close" aria-label={t.agreement.close} onClick={close}>×</button>
      <h3><MarkSign mark={cell.mark} /> {term(category)} → {plain(party.name)}</h3>
      <p><b>{t.marks[cell.mark]![0]}</b>{t.colon}{t.marks[cell.mark]![1]}.{" "}
        {cell.mark === "generalised" && <>{because.form} <code>{plain(cell.forms.join(", "))}</code>.</>}</p>
      {signIn && <p>{t.mailSignIn.because[signIn]}</p>}
      {cell.mark === "asked" && !signIn && <p>{because.asked}</p>}
      {cell.flow && <p>{because.flow(plain(cell.flow), use)}{cell.by && ` ${because.opened[cell.by]}`}</p>}
      {cell.channel === "workload-logs" && <p>{t.workloads.logs.because(workload, use)}</p>}
      {cell.channel === "workload-staff" && <p>{t.admins.because(workload, use)}</p>}
      {cell.channel === "administrators" && <p>{t.waivers.means.staff(workload)}</p>}
      {cell.endpoint && <p>{(cell.channel === "browser-origin" ? t.workloads.browser : t.workloads).because(endpoint, workload, use)}</p>}
      {cell.until && <p><LastDay until={cell.until} /></p>}
      {request && <p>{t.tickets.terms(plain(request.approver), t.tickets.extent(request.subjects, number(request.subjects), duration(request.minutes * 60)))}</p>}
      {eraseHours > 0 && <p>{t.notices.terms(duration(eraseHours * 3600))}</p>}
      {cell.mark === "sealed" && <p>{because[cell.channel === "module-log" ? "log" : "sealed"](plain(cell.module ?? ""))}</p>}
      {cell.channel === "lookup" && <p>{because.finds}</p>}
      {cell.index && <p>{t.dataModel.indexes.because[accessOf(cell)](plain(cell.index))}</p>}
      {flow?.readsHolds && <p>{t.dataModel.holds.because}</p>}
      {plan.flows.filter((one) => one.to === party.name && linkedFiles(plan, one).some((file) => categoryOf(plan, file) === category))
        .map((one) => <LinkTerms key={one.name} plan={plan} flow={one} />)}
      {cell.through && <p>{because.passed(plain(cell.through), plain(party.name))}</p>}
      <button type="button" onClick={() => show(cell.line)}>{t.agreement.showLine(cell.line)}</button>
    </section>
  );
}

function Matrix({ plan, sheet, choose, chosen }: { plan: Plan; sheet: Sheet; choose: (chosen: Chosen, button: HTMLElement) => void; chosen: Chosen | undefined }): VNode {
  const { t, term, countries, form, list } = useWords();
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={t.agreement.matrix}>
      <table class="matrix">
        <thead>
          <tr>
            <th scope="col">{t.agreement.data}</th>
            {sheet.columns.map((party) => (
              <th key={party.name} scope="col" class={isAbroad(plan, party) ? "abroad" : ""}>
                {plain(party.name)}{party.legalName && <small><bdi>{plain(party.legalName)}</bdi></small>}<small>{countries(party.countries)}{isAbroad(plan, party) && `, ${t.agreement.abroad}`}</small>
                {party.safeguard && <small>{t.agreement.safeguard(plain(party.safeguard))}</small>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sheet.rows.map(({ category, cells }) => (
            <tr key={category}>
              <th scope="row">{term(category)}<small>{plain(category)}</small></th>
              {sheet.columns.map((party, i) => {
                const cell = cells[i];
                if (!cell) return <td key={party.name}><span class="never" title={t.agreement.never}>–<span class="hidden"> {t.agreement.never}</span></span></td>;
                return (
                  <td key={party.name}>
                    <button type="button" aria-pressed={chosen?.cell === cell} onClick={(event) => choose({ category, party, cell }, event.currentTarget)}>
                      <MarkSign mark={cell.mark} /> {t.marks[cell.mark]![0]}
                      {cell.mark === "generalised" && <small>{list(cell.forms.map(form))}</small>}
                      {cell.index && <small>{t.dataModel.indexes.cell[accessOf(cell)]}</small>}
                      {cell.by && <small>{t.agreement.because.alone[cell.by]}</small>}
                      {cell.channel in SIGN_IN && <small>{t.mailSignIn.ways[SIGN_IN[cell.channel]!]}</small>}
                      {cell.workload && <small>{plain(cell.workload)} → {plain(endpointOf(cell))}</small>}
                      {cell.isExpired && <small class="refused">{t.ends.expired(plain(cell.flow ?? endpointOf(cell)))}</small>}
                    </button>
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Access({ plan, whole, show }: { plan: Plan; whole: Sheet; show: (line: number) => void }): VNode {
  const country = useCountry();
  const isShown = (_: unknown, column: number): boolean => countsTowards(country, whole.columns[column]!.countries);
  const sheet = { ...whole, columns: whole.columns.filter(isShown), rows: whole.rows.map((row) => ({ ...row, cells: row.cells.filter(isShown) })) };
  const [chosen, setChosen] = useState<Chosen>();
  const button = useRef<HTMLElement | null>(null);
  const close = (): void => {
    setChosen(undefined);
    button.current?.focus();
  };
  // The sheet is made anew with each drawing, so a chosen cell is known by its place.
  const current = chosen && sheet.rows.find(({ category }) => category === chosen.category)?.cells[sheet.columns.findIndex(({ name }) => name === chosen.party.name)];
  return (
    <>
      <Matrix plan={plan} sheet={sheet} choose={(next, from) => { button.current = from; setChosen(next); }} chosen={current && chosen && { ...chosen, cell: current }} />
      {chosen && current && <Reason chosen={chosen} plan={plan} show={show} close={close} />}
      <Legend marks={sheet.rows.flatMap(({ cells }) => cells.flatMap((cell) => cell?.mark ?? []))} />
      <Claim />
    </>
  );
}

function Forbidden({ rule, show }: { rule: Prohibition; show: (line: number) => void }): VNode {
  const { t, term, country, list, limit } = useWords();
  const to = list(rule.to.map((one) => (/^[A-Z]{2}$/.test(one) ? t.place(country(one)) : plain(one))));
  const says = rule.atMost ? t.agreement.bulk(term(rule.category), to, limit(rule.atMost)) : t.agreement.prohibited(term(rule.category), to);
  return (
    <li>
      {says}{rule.unless && `, ${t.agreement.unless[rule.unless] ?? plain(rule.unless)}`}{" "}
      <button type="button" class="quiet" onClick={() => show(rule.line)}>{t.agreement.line(rule.line)}</button>
    </li>
  );
}

/** `fresh`: lines that the agreement in force has not. */
export function Document({ text, line, fresh }: { text: string; line: number; fresh?: Set<number> }): VNode {
  const { t } = useWords();
  const shown = useRef<HTMLLIElement>(null);
  useEffect(() => shown.current?.scrollIntoView({ block: "center" }), [line]);
  const lines = text.replace(/\n$/, "").split("\n");
  return (
    <ol class="document" tabIndex={0} aria-label={t.agreement.document}>
      {lines.map((one, i) => (
        <li key={i} ref={i + 1 === line ? shown : null} class={i + 1 === line ? "shown" : fresh?.has(i + 1) ? "fresh" : ""} aria-current={i + 1 === line ? "true" : undefined}>
          <code>{plain(one) || " "}</code>
        </li>
      ))}
    </ol>
  );
}

function One({ log, adoption }: { log: Open; adoption: Adoption }): VNode {
  const { t, moment, list } = useWords();
  const { plan } = adoption;
  const route = useRoute(), session = useSession();
  const country = useCountry();
  const line = Number(route.get("line"));
  const show = (to: number): void => replaceRoute("agreement", { version: adoption.version, line: to, country });
  const isInForce = adoption === log.adoptions[0], orders = useStanding(log);
  const signersOf = ({ all, any }: Quorum): string =>
    (any ? t.agreement.anyOf(any) : list(all.map((name) => `${plain(name)} (${t.roles[plan.parties.find((party) => party.name === name)!.role]})`)));
  return (
    <>
      <div class="title">
        <h1>{t.agreement.title(plain(plan.name))}</h1>
        {log.adoptions.length > 1 && (
          <label>{t.agreement.version}{" "}
            <select value={adoption.version} onChange={(event) => replaceRoute("agreement", { version: event.currentTarget.value, country })}>
              {log.adoptions.map(({ version }) => <option key={version} value={version}>{version}</option>)}
            </select>
          </label>
        )}
      </div>
      <p class="lead">{(isInForce ? t.agreement.force : t.agreement.past)(adoption.version, moment(adoption.at))}</p>
      <p class="good">✓ {t.agreement.signedBy} {list(adoption.signedBy.map(plain)) || t.none}</p>
      {adoption.version > 1 && <p><a class="button" href={linkTo("agreement", { version: adoption.version, since: adoption.version - 1 })}>{t.agreement.versions.see(adoption.version - 1)}</a></p>}
      {isInForce && <Stopped log={log} {...orders} />}
      <h2>{t.agreement.matrix}</h2>
      <p class="soft">{t.agreement.matrixText}{plan.workloads.length > 0 && ` ${t.workloads.matrixText}`}{plan.flows.some(({ links }) => links) && ` ${t.files.links.matrix}`}</p>
      {plan.escrow && <p class="soft">{t.custody.matrix(String(plan.escrow.threshold), list(plan.escrow.keyholders.map(plain)))}</p>}
      <MirrorNotice plan={plan} />
      <CountryFilter plans={[plan]} choose={(code) => replaceRoute("agreement", { version: route.get("version"), country: code })} />
      <CountryNotice plans={[plan]} />
      <WithAnalyses plans={[plan]}>{([analysis]) => <Access key={plan.version} plan={plan} whole={sheetOf(plan, analysis!, Date.now())} show={show} />}</WithAnalyses>
      {plan.workloads.filter(({ collects }) => collects.length > 0).map(({ name, party }) => <p key={name} class="soft">{t.workloads.matrixOwn(plain(party), plain(name))}</p>)}
      {plan.workloads.length > 0 && plan.auditors.length > 0 && <p class="soft">{t.workloads.matrixAuditors(list(plan.auditors.map(plain)))}</p>}
      <AgreedWorkloads plan={plan} standing={isInForce ? orders.standing : undefined} />
      {isInForce && session.phase === "in" && session.who.party && may(session.who, "read") && <Ask />}
      <DataModel plan={plan} show={show} />
      <Ends ends={endsOf(plan, Date.now())} />
      {plan.prohibitions.length > 0 && (
        <>
          <h2>{t.agreement.prohibitions}</h2>
          <p class="soft">{t.agreement.prohibitionsText}</p>
          <ul class="rules">{plan.prohibitions.map((rule) => <Forbidden key={rule.line} rule={rule} show={show} />)}</ul>
          {plan.workloads.some(hasExternalLinks) && <p class="refused">{t.workloads.browser.linksOpen}</p>}
        </>
      )}
      {plan.packs.length > 0 && <p>{t.agreement.packs} {plan.packs.map((pack) => <code key={pack}>{plain(pack)} </code>)}</p>}
      <Waivers waivers={plan.waivers} />
      <h2>{t.partial.auditors}</h2>
      <p>{plan.auditors.length > 0 ? <>{list(plan.auditors.map(plain))}<small>{t.partial.split}</small></> : t.partial.linkable}</p>
      <h2>{t.agreement.change}</h2>
      <p>{signersOf(plan.change)}</p>
      {plan.workloads.length > 0 && <><h2>{t.workloads.signers}</h2><p>{signersOf(plan.workload)}</p></>}
      {signersOf(plan.changeTrustee) && <><h2>{t.custody.signers}</h2><p>{signersOf(plan.changeTrustee)}<small>{t.custody.signersText}</small></p></>}
      {signersOf(plan.lostKey) && <><h2>{t.agreement.lostKey}</h2><p>{signersOf(plan.lostKey)}<small>{t.agreement.lostKeyText}</small></p></>}
      <h2>{t.orders.who}</h2>
      <p>{signersOf(plan.suspend) || t.orders.nobody}<small>{t.orders.whoText}</small></p>
      <Delegable plan={plan} />
      <h2>{t.agreement.document}</h2>
      <p class="soft">{t.agreement.documentText} <code>{adoption.document}</code> · <a href={linkTo("evidence", { entry: adoption.index })}>{t.evidence.number(String(adoption.index))}</a></p>
      <Document text={adoption.text} line={line} />
    </>
  );
}

export function Agreement(): VNode {
  const route = useRoute();
  return (
    <WithLog>
      {({ adoptions, ...log }) => {
        const find = (name: string): Adoption | undefined => adoptions.find(({ version }) => version === Number(route.get(name)));
        const adoption = find("version") ?? adoptions[0]!, before = find("since");
        return before ? <Versions adoptions={adoptions} before={before} after={adoption} /> : <One log={{ adoptions, ...log }} adoption={adoption} />;
      }}
    </WithLog>
  );
}
