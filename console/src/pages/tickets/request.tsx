import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { toLasts } from "../../log/lasts";
import { Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { ReasonField } from "../../parts/reason-field";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal } from "../../session/api";
import { callJson, refusalOf } from "../../session/session";
import { useWords } from "../../state";
import { toReason } from "../orders/order";
import { type Extent, ExtentFields, isWithin } from "./extent";
import type { Source } from "./sources";

const firstExtent = ({ request }: Source): Extent => ({ minutes: Math.min(60, request.minutes), subjects: "1" });

/** A recipient asks for a ticket for one of its `sources`. */
export default function Request({ sources, close, done }: { sources: Source[]; close: () => void; done: (ticket: number, isForStaff: boolean) => void }): VNode {
  const { t: { tickets: t, report, admins, workloads: { logs } } } = useWords();
  const [source, setSource] = useState(sources[0]!);
  const [extent, setExtent] = useState(firstExtent(source));
  const [purpose, setPurpose] = useState("");
  const [engineer, setEngineer] = useState("");
  const [account, setAccount] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const { request, staff } = source, isForWorkload = request.subjects === 0, named = staff?.hasRights ? account.trim() : "";
  const choose = (next: Source): void => {
    setSource(next);
    setExtent(firstExtent(next));
  };
  const send = (event: Event): void => {
    event.preventDefault();
    setBusy(true);
    const body = { flow: source.name, purpose: toReason(purpose), for: toLasts(extent.minutes), ...(isForWorkload ? { engineer: toReason(engineer) } : { subjects: Number(extent.subjects) }),
                   ...(staff && { staff: true }), ...(named && { account: named }) };
    callJson<{ ticket: number }>("v1/tickets", { method: "POST", body }).then(({ ticket }) => done(ticket, staff !== undefined), (error: unknown) => {
      setBusy(false);
      setRefusal(refusalOf(error));
    });
  };
  return (
    <Dialog title={t.tasks.ask} close={close} isBusy={isBusy} isWide>
      <form onSubmit={send}>
        <label class="field whole">{sources.some((one) => one.request?.subjects === 0) ? logs.source : report.flow}
          <select value={sources.findIndex((one) => one.name === source.name && !one.staff === !staff)} onChange={(event) => choose(sources[event.currentTarget.selectedIndex]!)}>
            {sources.map((one, i) => <option key={i} value={i}>{one.staff ? admins.source(plain(one.name)) : one.request.subjects === 0 ? logs.of(plain(one.name)) : plain(one.name)}</option>)}
          </select>
        </label>
        {isForWorkload && (
          <label class="field whole">{logs.engineer}
            <input type="text" maxLength={200} autocomplete="off" required value={engineer} onInput={(event) => setEngineer(event.currentTarget.value)} />
            <small>{logs.engineerText}</small>
          </label>
        )}
        {staff?.hasRights && (
          <label class="field whole">{admins.account}
            <input type="text" autocomplete="off" required={!staff.hasPort} value={account} onInput={(event) => setAccount(event.currentTarget.value)} />
            <small>{admins.accountText}{staff.hasPort && ` ${admins.accountOptional}`}</small>
          </label>
        )}
        <ReasonField label={report.use} isNeeded value={purpose} change={setPurpose} />
        <ExtentFields extent={extent} most={request} change={setExtent} />
        <p><button type="submit" class="main" disabled={isBusy || !toReason(purpose) || (isForWorkload && !toReason(engineer)) || (staff && !staff.hasPort && !named) || !isWithin(extent, request)}>{t.send(plain(request.approver))}</button></p>
        {refusal && <RefusalPanel refusal={refusal} />}
      </form>
    </Dialog>
  );
}
