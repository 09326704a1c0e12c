import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import type { Escrow, Plan } from "../../agreement/plan";
import { gapsOfVersions } from "../../agreement/succession";
import type { Adoption, DeclaredGap } from "../../log/api";
import { useCurrent } from "../../parts/current";
import { Gaps } from "../../parts/gaps";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Table } from "../../parts/table";
import { useSession } from "../../session/session";
import { linkTo, type Open, useRoute, useWords } from "../../state";
import { History, type Holder } from "./history";
import { type LastSnapshots, Snapshots } from "./snapshots";
import { type Handover, Timeline, useEntry } from "./timeline";

interface Copy {
  party: string;
  since: string;
  backup?: number;
  copied?: string;
  overdue: boolean;
}

/** Members of `GET /v1/status`. The browser would have to read the whole log to find them itself. */
interface Status {
  holders?: Holder[];
  snapshots?: LastSnapshots[];
  keyholders?: Copy[];
  gaps?: DeclaredGap[];
  handover?: Handover;
}

const CHANGES = [
  "escrow.stored",
  "escrow.rehearsed",
  "workload.saved",
  "workload.restored",
  "workload.tested",
  "handover.started",
  "agreement.adopted",
  "order.given",
].map((kind) => ({ kind }));

function CopyAge({ copy: { backup, copied, overdue }, isTrustee }: { copy: Copy; isTrustee: boolean }): VNode {
  const {
    t: { custody: t },
    duration,
    moment,
  } = useWords();
  const minutes = Math.floor((Date.now() - Date.parse(copied ?? "")) / 60_000);
  if (!copied && isTrustee) return <span class="soft">{t.needsNoCopy}</span>;
  return (
    <>
      {overdue ? <b class="refused">⚠ {t.overdue} </b> : copied && <span class="good">✓ </span>}
      {!copied ? t.noCopy : minutes < 1 ? t.fresh : t.age(duration(minutes * 60))}
      {copied && (
        <small>
          <a href={linkTo("evidence", { entry: backup ?? "" })}>{moment(copied)}</a>
        </small>
      )}
    </>
  );
}

function Keyholders({ adoptions, escrow, copies }: { adoptions: Adoption[]; escrow: Escrow; copies: Copy[] | undefined }): VNode {
  const {
    t: { custody: t, roles },
    countries,
    day,
    duration,
    number,
  } = useWords();
  const holds = (name: string, plan?: Plan): boolean => plan?.escrow?.keyholders.includes(name) ?? false;
  const sinceOf = (name: string): string => adoptions.find((_, i) => !holds(name, adoptions[i + 1]?.plan))!.at;
  const holders = adoptions[0]!.plan.parties.filter(({ name }) => escrow.keyholders.includes(name));
  return (
    <>
      <h3>{t.keyholders}</h3>
      <p class="soft">{t.escrow(number(escrow.threshold))}</p>
      <Table name={t.keyholders} heads={[t.keyholder, ...(copies ? [t.copy] : []), t.shareSince]}>
        {holders.map((holder) => {
          const copy = copies?.find(({ party }) => party === holder.name);
          return (
            <tr key={holder.name}>
              <th scope="row">
                {plain(holder.name)}
                <small>
                  {roles[holder.role]}, {countries(holder.countries)}
                </small>
              </th>
              {copies && <td>{copy && <CopyAge copy={copy} isTrustee={holder.role === "trustee"} />}</td>}
              <td>{day(sinceOf(holder.name))}</td>
            </tr>
          );
        })}
      </Table>
      {copies && <p class="soft small">{t.maxAge(duration(escrow.maxAgeHours * 3600))}</p>}
    </>
  );
}

function Holders({ log: { adoptions, opened }, status }: { log: Open; status?: Status | undefined }): VNode {
  const { escrow } = adoptions[0]!.plan;
  // A server that has stopped for a handover serves its log, but no status.
  const { kind, to = "", url = "" } = useEntry(opened.size - 1) ?? {};
  return (
    <>
      <Timeline adoptions={adoptions} handover={kind === "handover.stopped" ? { to, url, stopped: true } : status?.handover} />
      <Gaps gaps={status?.gaps ?? gapsOfVersions(adoptions)} />
      <History holders={status?.holders?.filter(({ role }) => role !== "trustee") ?? []} heading="h3" />
      {status?.snapshots && <Snapshots rows={status.snapshots} />}
      {escrow && <Keyholders adoptions={adoptions} escrow={escrow} copies={status?.keyholders} />}
    </>
  );
}

function HoldersWithStatus({ log }: { log: Open }): VNode {
  const maxAge = (log.adoptions[0]!.plan.escrow?.maxAgeHours ?? 0) * 3_600_000;
  const dueTimes = ({ keyholders = [] }: Status): string[] =>
    keyholders.map(({ since, copied = since }) => new Date(Date.parse(copied) + maxAge).toISOString());
  const { value, refusal, again } = useCurrent("v1/status", log.opened.size, CHANGES, dueTimes);
  return (
    <>
      <Holders log={log} status={value} />
      {refusal?.status === 503 && <RefusalPanel refusal={refusal} again={again} />}
    </>
  );
}

/** Who holds the data and the shares, and since when. */
export default function Custody({ log }: { log: Open }): VNode {
  const t = useWords().t.custody;
  const session = useSession();
  const isLinked = useRoute().get("show") === "holders";
  useEffect(() => void (isLinked && document.getElementById("holders")?.scrollIntoView({ block: "center" })), [isLinked]);
  const seesStatus = session.phase === "in" && session.who.roles.some((role) => role === "trustee" || role === "overseer");
  return (
    <section aria-labelledby="holders">
      <h2 id="holders">{t.title}</h2>
      {seesStatus ? <HoldersWithStatus log={log} /> : <Holders log={log} />}
      {!seesStatus && log.adoptions[0]!.plan.escrow && <p class="soft small">{t.signIn}</p>}
    </section>
  );
}
