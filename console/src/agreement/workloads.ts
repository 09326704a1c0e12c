import { hoursOf, linkSecondsOf } from "./span";
import { at, listAt, membersAt, type Node, textAt } from "./yaml";

/** A destination that a workload may connect to, a port that it publishes, an origin of its pages, a reader of its output, or a party of its staff. */
export interface Endpoint {
  kind: "destination" | "port" | "origin" | "logs" | "staff";
  workload: string;
  /** An origin has the name of its port. */
  name: string;
  /** "mail.example:587" for a destination, "8000" for a port, "https://cdn.example" for an origin, "" otherwise. */
  address: string;
  /** Only a destination has one. */
  protocol: string;
  /** "" for a port that is published to subjects or to staff. */
  party: string;
  /** True for a port that admits only staff with a ticket. */
  isStaffPort?: boolean;
  use: string;
  /** The address ranges that may connect to a port. Empty if any address may. */
  from: string[];
  limit: string;
  /** True if a port tells the workload each client's address. */
  hasProxyProtocol: boolean;
  /** Set for an HTTPS port and its origins. */
  https?: { hosts: string[]; isReportOnly: boolean; isIsolated: boolean; hasExternalLinks: boolean; appRedirects: string[]; staffPaths: string[] };
}

/** Who approves a ticket, and for how much at most. `subjects` is 0 for a workload's output, which can be about anybody. */
export interface TicketTerms {
  approver: string;
  minutes: number;
  subjects: number;
}

/** Containers with the operator's code that run confined on the trustee's machines. */
export interface Workload {
  name: string;
  party: string;
  /** The categories that it receives from users directly. */
  collects: string[];
  /** True if the agreement states `collects`, which then rests on the operator's word. */
  isCollectionDeclared: boolean;
  isKubernetes: boolean;
  hasReleaseStatus: boolean;
  snapshots?: { everyHours: number; keepHours: number; testEveryHours: number; keepsLast: boolean };
  /** Set if parties may read its output under a ticket. */
  request?: TicketTerms;
  /** Set if parties may read what its releases change in their files, under a ticket. */
  code?: { request: TicketTerms; readers: string[] };
  /** Set if its app is administered only under a ticket. `except` has the ids of service accounts, which need none. */
  staff?: { request: TicketTerms; hasRights: boolean; except: string[]; confirmSeconds: number };
  /** Destinations first, then each port with its origins, then log readers, then the staff's parties. */
  endpoints: Endpoint[];
}

/** Spells a valid origin as src/agreement/sections/https.cc does. */
const normaliseOrigin = (text: string): string => text.toLowerCase().replace(/\/$/, "").replace(/:0+/, ":").replace(/:443$/, "");

function readEndpoints(workload: string, node: Node, isParty: (name: string) => boolean): Endpoint[] {
  const common = ({ name, value }: { name: string; value: Node }) => ({
    workload,
    name,
    use: textAt(value, "use"),
    limit: textAt(value, "limit"),
    hasProxyProtocol: textAt(value, "proxy-protocol") === "true",
    from: listAt(value, "from").map(({ text = "" }) => text),
  });
  const destinations = membersAt(node, "destinations").map((member): Endpoint => {
    const host = textAt(member.value, "host");
    const address = `${host.includes(":") ? `[${host}]` : host}:${textAt(member.value, "port")}`;
    return {
      ...common(member),
      kind: "destination",
      address,
      protocol: textAt(member.value, "protocol") || "tls",
      party: textAt(member.value, "party"),
    };
  });
  const ports = membersAt(node, "ports").flatMap((member): Endpoint[] => {
    const to = textAt(member.value, "to");
    const port: Endpoint = {
      ...common(member),
      kind: "port",
      address: textAt(member.value, "port"),
      protocol: "",
      party: ["subjects", "staff"].includes(to) && !isParty(to) ? "" : to,
      ...(to === "staff" && !isParty(to) && { isStaffPort: true }),
    };
    const terms = at(member.value, "https");
    if (!terms) return [port];
    const names = (term: string): string[] => listAt(terms, term).map(({ text = "" }) => text.toLowerCase());
    const https = {
      hosts: names("hosts"),
      isReportOnly: textAt(terms, "report-only") === "true",
      isIsolated: textAt(terms, "isolated") === "true",
      hasExternalLinks: textAt(terms, "external-links") === "true",
      appRedirects: names("app-redirects").map((target) => target.replace(/:\/?$/, "://")),
      staffPaths: names("staff-paths").map((path) => path.replace(/\/+$/, "")),
    };
    const origins = membersAt(terms, "origins").map((origin): Endpoint => ({
      ...common(origin),
      kind: "origin",
      name: port.name,
      address: normaliseOrigin(origin.name),
      protocol: "",
      party: textAt(origin.value, "to"),
      https,
    }));
    return [{ ...port, https }, ...origins];
  });
  const readers = (["logs", "staff"] as const).flatMap((kind) => {
    const term = at(node, kind);
    if (!term) return [];
    const shared = { ...common({ name: kind, value: term }), kind, address: "", protocol: "" };
    return listAt(term, "to").map(({ text: party = "" }): Endpoint => ({ ...shared, party }));
  });
  return [...destinations, ...ports, ...readers];
}

/** Reads the section `workloads`, as src/agreement/sections/workloads.cc does. */
export function readWorkloads(root: Node, partyOf: (roleOrName: Node | undefined) => string): Workload[] {
  return membersAt(root, "workloads").map(({ name, value }) => {
    const isCollectionDeclared = at(value, "collects") !== undefined;
    const termsOf = (term: string): TicketTerms => ({
      approver: partyOf(at(value, term, "approved-by")),
      minutes: hoursOf(textAt(value, term, "for-at-most")) * 60,
      subjects: 0,
    });
    const declared = textAt(value, "collects") === "nothing" ? [] : listAt(value, "collects").map(({ text = "" }) => text);
    return {
      name,
      party: textAt(value, "runs-as"),
      collects: isCollectionDeclared ? declared : ["user"],
      isCollectionDeclared,
      isKubernetes: textAt(value, "runs-on") === "kubernetes",
      hasReleaseStatus: textAt(value, "release-status") === "operator",
      ...(at(value, "logs") && { request: termsOf("logs") }),
      ...(at(value, "code") && { code: { request: termsOf("code"), readers: listAt(value, "code", "to").map(({ text = "" }) => text) } }),
      ...(at(value, "staff")?.members && {
        staff: {
          request: termsOf("staff"),
          hasRights: textAt(value, "staff", "rights") === "mirror",
          except: listAt(value, "staff", "except").map(({ text = "" }) => text),
          confirmSeconds: linkSecondsOf(textAt(value, "staff", "confirm-within")) || 60,
        },
      }),
      ...(at(value, "snapshots", "keep") && {
        snapshots: {
          everyHours: linkSecondsOf(textAt(value, "snapshots", "every") || "1d") / 3600,
          keepsLast: textAt(value, "snapshots", "keep-last") === "true",
          keepHours: hoursOf(textAt(value, "snapshots", "keep")),
          testEveryHours: hoursOf(textAt(value, "snapshots", "test-every") || "0h"),
        },
      }),
      endpoints: readEndpoints(name, value, (party) => at(root, "parties", party) !== undefined),
    };
  });
}

/** Names an endpoint across versions of the agreement. It includes the address, because a later version may give the name to another host. */
export const labelOf = ({ workload, name, address }: Pick<Endpoint, "workload" | "name" | "address">): string =>
  `${workload} → ${name}${address && ` (${address})`}`;

/** The destination or port of this name. */
export const findEndpoint = (workload: Workload | undefined, name: string | undefined): Endpoint | undefined =>
  workload?.endpoints.find((one) => (one.kind === "destination" || one.kind === "port") && one.name === name);

export const originsOf = (workloads: Workload[]): Endpoint[] =>
  workloads.flatMap(({ endpoints }) => endpoints).filter(({ kind }) => kind === "origin");

export const logReadersOf = ({ endpoints }: Workload): string[] => endpoints.filter(({ kind }) => kind === "logs").map(({ party }) => party);

export const staffPartiesOf = ({ endpoints }: Workload): string[] => endpoints.filter(({ kind }) => kind === "staff").map(({ party }) => party);

export const isForSubjects = ({ kind, party, isStaffPort }: Endpoint): boolean => kind === "port" && party === "" && !isStaffPort;

export const hasExternalLinks = ({ endpoints }: Workload): boolean => endpoints.some(({ https }) => https?.hasExternalLinks);

export const hasStaffPort = ({ endpoints }: Workload): boolean => endpoints.some(({ isStaffPort }) => isStaffPort);

/** True if the app's administrators can sign in on a public port, from any country and without a ticket (src/analysis/abroad.h). */
export const hasUncountedAdministrators = ({ staff, endpoints }: Workload): boolean => !staff && endpoints.some(isForSubjects);
