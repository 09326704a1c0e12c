import { at, listAt, membersAt, type Node, textAt } from "./yaml";

/** A destination that a workload may connect to, or a port that it publishes. */
export interface Endpoint {
  kind: "destination" | "port";
  workload: string;
  name: string;
  line: number;
  /** "mail.example:587" for a destination, "8000" for a port. */
  address: string;
  /** "" for a port. */
  protocol: string;
  /** "" for a port that is published to subjects. */
  party: string;
  use: string;
  /** The address ranges that may connect to a port. Empty if any address may. */
  from: string[];
  limit: string;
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
  /** Destinations first, then ports. */
  endpoints: Endpoint[];
}

function readEndpoints(workload: string, node: Node, hasPartyNamedSubjects: boolean): Endpoint[] {
  const common = ({ name, line, value }: ReturnType<typeof membersAt>[number]) => ({
    workload,
    name,
    line,
    use: textAt(value, "use"),
    limit: textAt(value, "limit"),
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
  const ports = membersAt(node, "ports").map((member): Endpoint => {
    const to = textAt(member.value, "to");
    return {
      ...common(member),
      kind: "port",
      address: textAt(member.value, "port"),
      protocol: "",
      party: to === "subjects" && !hasPartyNamedSubjects ? "" : to,
    };
  });
  return [...destinations, ...ports];
}

/** Reads the section `workloads`, as src/agreement/sections/workloads.cc does. */
export function readWorkloads(root: Node): Workload[] {
  return membersAt(root, "workloads").map(({ name, line, value }) => {
    const isCollectionDeclared = at(value, "collects") !== undefined;
    const declared = textAt(value, "collects") === "nothing" ? [] : listAt(value, "collects").map(({ text = "" }) => text);
    return {
      name,
      line,
      party: textAt(value, "runs-as"),
      collects: isCollectionDeclared ? declared : ["user"],
      isCollectionDeclared,
      endpoints: readEndpoints(name, value, at(root, "parties", "subjects") !== undefined),
    };
  });
}

/** Names an endpoint across versions of the agreement. It includes the address, because a later version may give the name to another host. */
export const labelOf = ({ workload, name, address }: Endpoint): string => `${workload} → ${name} (${address})`;
