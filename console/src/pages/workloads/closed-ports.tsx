import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { WorkloadActivity } from "./activity";
import type { Instance } from "./instances";

export interface PortsState {
  /** `closed` is the server's own reason, which ends in its code. */
  ports: { name: string; closed?: string }[];
  instances: Instance[];
  activity: WorkloadActivity | undefined;
}

/** The ports that serve nobody, and why. Only the trustee and auditors get a gateway's own reasons, because the app can influence them. */
export function ClosedPorts({ ports, instances, activity, hasRelease }: PortsState & { hasRelease: boolean }): VNode | null {
  const { t: common, list } = useWords();
  const t = common.workloads.closedPorts;
  const closures = new Map<string, { names: string[]; machine: string; cause: string }>();
  const add = (name: string, machine: string, cause: string): void => {
    const key = `${machine} ${cause}`;
    closures.set(key, { names: [...(closures.get(key)?.names ?? []), plain(name)], machine, cause });
  };
  for (const { name, closed } of ports) {
    if (closed) add(name, "", /\[(clock|[a-z.-]+)[a-z.-]*\]$/.exec(closed)?.[1] ?? "policy");
    for (const { instance, machine, state } of closed ? [] : instances) {
      const reported = activity?.instances.find((one) => one.instance === instance)?.closed_ports?.[name];
      const cause = state === "no contact" ? (hasRelease ? "no-contact" : "no-release") : reported;
      if (cause) add(name, machine, cause);
    }
  }
  if (closures.size === 0) return null;
  return (
    <div class="panel bad closed-ports">
      {Array.from(closures, ([key, { names, machine, cause }]) => (
        <p key={key}>
          <b>✕ {t.title(names.length, list(names), plain(machine))}</b> {t.causes[cause] ?? t.causes["policy"]}
        </p>
      ))}
    </div>
  );
}
