/** An item of `attention` in `GET /v1/status`. The server's library has the rules, and docs/oversee/watch.md lists the kinds. */
export interface Finding {
  kind: string;
  id: string;
  severity: "critical" | "warning" | "info";
  /** In English. */
  text: string;
  /** Who should act. */
  parties: string[];
  entries: number[];
  since: string;
  /** "gateway", "mirror" or "trustee" if the finding rests on its own report, and otherwise "". */
  reported_by: string;
  values: Partial<Record<string, string>>;
  /** Names the finding's present state, which a party can acknowledge. Mere information has none. */
  revision?: string;
  acknowledged?: { note: string; at: string; receipt: number };
}

export const needsAttention = ({ severity }: Finding): boolean => severity !== "info";
export const isResolved = ({ values }: Finding): boolean => values["resolved"] === "true";
export const pageOfRelease = ({ values }: Finding): "workloads" | "modules" => (values["what"] === "workload" ? "workloads" : "modules");
