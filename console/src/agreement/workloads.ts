import { hoursOf } from "./span";
import { at, listAt, membersAt, type Node, textAt } from "./yaml";

/** A destination that a workload may connect to, a port that it publishes, an origin of its pages, or a reader of its output. */
export interface Endpoint {
  kind: "destination" | "port" | "origin" | "logs";
  workload: string;
  /** An origin has the name of its port. */
  name: string;
  line: number;
  /** "mail.example:587" for a destination, "8000" for a port, "https://cdn.example" for an origin, "" for logs. */
  address: string;
  /** Only a destination has one. */
  protocol: string;
  /** "" for a port that is published to subjects. */
  party: string;
  use: string;
  /** The address ranges that may connect to a port. Empty if any address may. */
  from: string[];
  limit: string;
  /** True if a port tells the workload each client's address. */
  hasProxyProtocol: boolean;
  /** Set for an HTTPS port and its origins. */
  https?: { hosts: string[]; isReportOnly: boolean; isIsolated: boolean; appRedirects: string[] };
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
  line: number;
  party: string;
  /** The categories that it receives from users directly. */
  collects: string[];
  /** True if the agreement states `collects`, which then rests on the operator's word. */
  isCollectionDeclared: boolean;
  isKubernetes: boolean;
  hasReleaseStatus: boolean;
  snapshots?: { everyHours: number; keepHours: number; testEveryHours: number };
  /** Set if parties may read its output under a ticket. */
  request?: TicketTerms;
  /** Destinations first, then each port with its origins, then log readers. */
  endpoints: Endpoint[];
}

/** Spells a valid origin as src/agreement/sections/https.cc does. */
const normaliseOrigin = (text: string): string => text.toLowerCase().replace(/\/$/, "").replace(/:0+/, ":").replace(/:443$/, "");

function readEndpoints(workload: string, node: Node, hasPartyNamedSubjects: boolean): Endpoint[] {
  const common = ({ name, line, value }: ReturnType<typeof membersAt>[number]) => ({
    workload,
    name,
    line,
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
      party: to === "subjects" && !hasPartyNamedSubjects ? "" : to,
    };
    const terms = at(member.value, "https");
    if (!terms) return [port];
    const names = (term: string): string[] => listAt(terms, term).map(({ text = "" }) => text.toLowerCase());
    const https = {
      hosts: names("hosts"),
      isReportOnly: textAt(terms, "report-only") === "true",
      isIsolated: textAt(terms, "isolated") === "true",
      appRedirects: names("app-redirects").map((target) => target.replace(/:\/?$/, "://")),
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
  const logs = at(node, "logs");
  const readers = logs
    ? listAt(logs, "to").map(({ text: party = "" }): Endpoint => ({
        ...common({ name: "logs", line: logs.line, value: logs }),
        kind: "logs",
        address: "",
        protocol: "",
        party,
      }))
    : [];
  return [...destinations, ...ports, ...readers];
}

/** Reads the section `workloads`, as src/agreement/sections/workloads.cc does. */
export function readWorkloads(root: Node, partyOf: (roleOrName: Node | undefined) => string): Workload[] {
  return membersAt(root, "workloads").map(({ name, line, value }) => {
    const isCollectionDeclared = at(value, "collects") !== undefined;
    const declared = textAt(value, "collects") === "nothing" ? [] : listAt(value, "collects").map(({ text = "" }) => text);
    return {
      name,
      line,
      party: textAt(value, "runs-as"),
      collects: isCollectionDeclared ? declared : ["user"],
      isCollectionDeclared,
      isKubernetes: textAt(value, "runs-on") === "kubernetes",
      hasReleaseStatus: textAt(value, "release-status") === "operator",
      ...(at(value, "logs") && {
        request: { approver: partyOf(at(value, "logs", "approved-by")), minutes: hoursOf(textAt(value, "logs", "for-at-most")) * 60, subjects: 0 },
      }),
      ...(at(value, "snapshots") && {
        snapshots: {
          everyHours: hoursOf(textAt(value, "snapshots", "every") || "1d"),
          keepHours: hoursOf(textAt(value, "snapshots", "keep")),
          testEveryHours: hoursOf(textAt(value, "snapshots", "test-every") || "0h"),
        },
      }),
      endpoints: readEndpoints(name, value, at(root, "parties", "subjects") !== undefined),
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
