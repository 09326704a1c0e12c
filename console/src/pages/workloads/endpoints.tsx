import type { VNode } from "preact";

import { ticketTermsOf } from "../../agreement/approvals";
import { hasEnded } from "../../agreement/ends";
import type { Plan } from "../../agreement/plan";
import { type Endpoint, isForSubjects, labelOf, type TicketTerms } from "../../agreement/workloads";
import { ENDPOINT_MARK, type Passage } from "../../log/api";
import { keyOf, type Place, placeOf } from "../../log/disclosed";
import { countsTowards } from "../../parts/country-filter";
import { plain } from "../../parts/plain";
import { numbers, Table } from "../../parts/table";
import { linkTo, useWords } from "../../state";
import type { Standing } from "../orders/order";
import { isStopped } from "../orders/standing";

/** Why the gateway refuses an endpoint now, as in Ledger::may_send. Nothing if it does not. */
export function closedBy(standing: Standing[], plan: Plan, { workload, party, kind, https }: Endpoint): "expired" | "suspended" | undefined {
  if (hasEnded(plan.until, Date.now())) return "expired";
  const parties = [plan.workloads.find(({ name }) => name === workload)?.party ?? ""];
  // In report-only mode, and by an external link, browsers still contact a suspended party's origin.
  if (kind !== "origin" || !(https?.isReportOnly || https?.hasExternalLinks)) parties.push(party);
  return parties.some((to) => isStopped(standing, plan, { name: "", to, module: "", runsWith: "" })) ? "suspended" : undefined;
}

/** What the log records in a period. `earlier` has the versions before the one shown, newest first. */
export interface Traffic {
  passages: Passage[];
  earlier: Plan[];
  since: number;
  until: number;
}

interface Row {
  endpoint: Endpoint;
  place: Place | undefined;
  passage: Passage | undefined;
  isInForce: boolean;
  /** Set for a log reader and for staff. */
  request: TicketTerms | undefined;
  hasUncountedAdministrators: boolean;
}

/** The endpoints of `plan`, then those of earlier versions that had traffic. The log cannot rule that out for an origin. */
function rowsOf(plan: Plan, traffic: Traffic | undefined): Row[] {
  const rows: Row[] = [];
  for (const version of [plan, ...(traffic?.earlier ?? [])]) {
    for (const endpoint of version.workloads.flatMap(({ endpoints }) => endpoints)) {
      const place = placeOf(version, endpoint.party);
      const passage = traffic?.passages.find(
        (one) => one.flow === ENDPOINT_MARK + labelOf(endpoint) && one.party === endpoint.party && keyOf(one.place) === keyOf(place),
      );
      const isSame = (row: Row): boolean =>
        labelOf(row.endpoint) === labelOf(endpoint) && row.endpoint.party === endpoint.party && keyOf(row.place) === keyOf(place);
      if (version === plan || (endpoint.kind === "origin" && !rows.some(isSame)) || (passage && !rows.some((row) => row.passage === passage)))
        rows.push({
          endpoint,
          place,
          passage,
          isInForce: version === plan,
          request: ["logs", "staff"].includes(endpoint.kind)
            ? ticketTermsOf(version, endpoint.workload, { staff: endpoint.kind === "staff" })
            : undefined,
          hasUncountedAdministrators: isForSubjects(endpoint) && !ticketTermsOf(version, endpoint.workload, { staff: true }),
        });
    }
  }
  return rows;
}

function Usage({ row: { endpoint, passage, request }, traffic: { since, until } }: { row: Row; traffic: Traffic }): VNode {
  const {
    t: {
      workloads: { columns, logs, browser },
      partial,
    },
    number,
    binaryBytes,
  } = useWords();
  if (endpoint.kind === "origin" || endpoint.kind === "staff")
    return (
      <>
        {[columns.connections, columns.sent].map((label) => (
          <td key={label} data-label={label} class="n">
            {browser.uncounted}
          </td>
        ))}
      </>
    );
  const isPort = endpoint.kind === "port",
    count = number(passage?.connections ?? 0),
    connections = request ? logs.reads(count) : count;
  // Each outbound connection has a public entry. A port has only totals, which are private.
  const link = linkTo("evidence", { kind: request ? "workload.log-read" : "workload.connected", party: endpoint.party, since, until });
  return (
    <>
      <td data-label={columns.connections} class="n">
        {isPort && passage?.isPartial ? partial.unknown : !isPort && passage?.connections ? <a href={link}>{connections}</a> : connections}
      </td>
      <td data-label={columns.sent} class="n">
        {passage?.isPartial ? partial.unknown : binaryBytes(passage?.bytes ?? 0)}
      </td>
    </>
  );
}

interface Properties {
  plan: Plan;
  /** Shows only this workload. */
  only?: string;
  /** The suspensions in effect. Omit it if they are not known, or if the table is about the past. */
  standing?: Standing[] | undefined;
  traffic?: Traffic;
  /** Shows only the parties that count towards this country. Ports for subjects stay, because their users can be anywhere. */
  country?: string;
}

/** The destinations, published ports and log readers of workloads. */
export function Endpoints({ plan, only, standing, traffic, country = "" }: Properties): VNode {
  const { t: common, term, countries, list, byteLimit, duration } = useWords();
  const t = common.workloads,
    { columns } = t;
  const rows = rowsOf(plan, traffic).filter(
    ({ endpoint, place }) => (!only || endpoint.workload === only) && (!place || countsTowards(country, place.countries)),
  );
  if (rows.length === 0) return <p>{country ? common.parties.countries.noEndpoints : t.noEndpoints}</p>;
  return (
    <Table
      name={only ? t.endpoints + common.colon + plain(only) : t.endpoints}
      class="stacked endpoints"
      heads={[columns.endpoint, columns.party, columns.use, columns.limit, ...(traffic ? numbers(columns.connections, columns.sent) : [])]}
    >
      {rows.map((row, i) => {
        const { endpoint, place, isInForce, request } = row,
          closed = isInForce && standing && closedBy(standing, plan, endpoint);
        const address = plain(endpoint.address);
        const hosts = endpoint.kind === "port" && endpoint.https?.hosts;
        const apps = endpoint.https?.appRedirects ?? [];
        const staffPaths = endpoint.https?.staffPaths ?? [];
        return (
          <tr key={i}>
            <th scope="row">
              {!only && `${plain(endpoint.workload)} → `}
              {plain(endpoint.name)}
              <small>
                {request
                  ? endpoint.kind === "staff"
                    ? common.admins.endpoint
                    : t.logs.access
                  : endpoint.kind === "port"
                    ? t.port(address)
                    : endpoint.kind === "origin"
                      ? t.browser.origin(address)
                      : t.destination(address, plain(endpoint.protocol.toUpperCase()))}
              </small>
              {endpoint.from.length > 0 && <small>{t.onlyFrom(list(endpoint.from.map(plain)))}</small>}
              {hosts && <small>{t.browser.hosts(list(hosts.map(plain)))}</small>}
              {hosts && !endpoint.https?.isReportOnly && <small>{endpoint.https?.isIsolated ? t.browser.isolated : t.browser.notIsolated}</small>}
              {hosts && endpoint.https?.hasExternalLinks && <small class="refused">{t.browser.links}</small>}
              {hosts && apps.length > 0 && <small>{t.browser.apps(list(apps.map(plain)))}</small>}
              {hosts && staffPaths.length > 0 && <small>{common.admins.paths(list(staffPaths.map(plain)))}</small>}
              {(endpoint.hasProxyProtocol || hosts) && <small>{t.proxyProtocol}</small>}
              {endpoint.https?.isReportOnly && <small class="refused">{t.browser.reportOnly}</small>}
              {row.hasUncountedAdministrators && <small class="refused">{common.admins.uncountedPort}</small>}
              {closed && <small class="refused">{t.closed[closed]}</small>}
              {!isInForce && <small>{common.border.earlier}</small>}
            </th>
            <td data-label={columns.party}>
              {plain(endpoint.party) || (endpoint.isStaffPort ? common.admins.port : t.subjects)}
              {place ? (
                <small class={place.abroad ? "abroad" : ""}>
                  {countries(place.countries)}
                  {place.abroad && `, ${common.agreement.abroad}`}
                </small>
              ) : (
                <small>{endpoint.isStaffPort ? common.admins.portText : t.subjectsText}</small>
              )}
            </td>
            <td data-label={columns.use}>{endpoint.use ? term(endpoint.use) : "–"}</td>
            <td data-label={columns.limit}>
              {request
                ? common.tickets.terms(plain(request.approver), duration(request.minutes * 60))
                : endpoint.kind === "origin"
                  ? t.browser.unlimited
                  : byteLimit(endpoint.limit)}
            </td>
            {traffic && <Usage row={row} traffic={traffic} />}
          </tr>
        );
      })}
    </Table>
  );
}

/** The workloads' part of Border and Report. Nothing for an agreement without workloads. */
export function WorkloadTraffic({ plan, standing, traffic, country = "" }: Properties & { traffic: Traffic }): VNode | null {
  const { workloads: t, partial } = useWords().t;
  const own = traffic.passages.filter(({ flow }) => flow.startsWith(ENDPOINT_MARK));
  if (plan.workloads.length === 0 && own.length === 0 && rowsOf(plan, traffic).length === 0) return null;
  return (
    <>
      <h2>{t.trafficTitle}</h2>
      <p class="soft">{t.trafficText}</p>
      <Endpoints plan={plan} standing={standing} traffic={traffic} country={country} />
      <p class="soft">{own.some(({ isPartial }) => isPartial) ? `${t.trafficPrivate} ${partial.how}` : t.trafficTotals}</p>
    </>
  );
}
