import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { countedFields, queriedFields } from "../../agreement/data-model";
import type { Plan } from "../../agreement/plan";
import { minutesOf, toLasts } from "../../log/lasts";
import { Dialog } from "../../parts/dialog";
import { Gives } from "../../parts/gives";
import { plain } from "../../parts/plain";
import { ReasonField } from "../../parts/reason-field";
import { RefusalPanel } from "../../parts/refusal";
import { signNote, type Signer } from "../../session/key-file";
import { KeyForm } from "../../session/key-form";
import { call, may, useCall, useSession } from "../../session/session";
import { useWords } from "../../state";
import { textAround, toReason } from "../orders/order";
import { fetchActivity } from "../workloads/activity";
import { ExtentFields, isWithin } from "./extent";
import type { Ticket } from "./ticket";

interface Properties {
  plan: Plan;
  party: string;
  does: "approve" | "refuse";
  ticket: Ticket;
  close: () => void;
  done: (ticket: number) => void;
}

/** The public list of tickets has no engineers. An approver is the trustee or an auditor, and so can read the workload's activity. */
function Engineer({ ticket }: { ticket: Ticket }): VNode {
  const { workloads: { logs }, admins, colon } = useWords().t;
  const { value, refusal, again } = useCall(() => fetchActivity(ticket.flow), [ticket.ticket]);
  if (refusal) return <RefusalPanel refusal={refusal} again={again} />;
  const named = value?.tickets.find((one) => one.ticket === ticket.ticket);
  return (
    <>
      <p>{logs.engineer}{colon}<b>{plain(named?.engineer ?? "…")}</b><small>{logs.engineerText}</small></p>
      {ticket.staff === "rights" && <p>{admins.account}{colon}<b>{named ? plain(named.account ?? "") || admins.accountGone : "…"}</b><small>{admins.accountCheck}</small></p>}
    </>
  );
}

/** The approver answers by a signed order, for what was asked or for less. The page shows what would leave, and the text that is signed. */
export default function Answer({ plan, party, does, ticket, close, done }: Properties): VNode {
  const { t: { tickets: t, orders, says, staff, dataModel, admins, workloads: { logs, code } }, number, countries } = useWords();
  const session = useSession();
  const most = { minutes: minutesOf(ticket.for), subjects: ticket.subjects }, approves = does === "approve";
  const [extent, setExtent] = useState({ minutes: most.minutes, subjects: String(most.subjects) });
  const [reason, setReason] = useState("");
  // The time of the signature is that of the last change: the text stays as it is while it is read.
  const text = useMemo(() => {
    if (approves ? !isWithin(extent, most) : !toReason(reason)) return "";
    const granted = approves ? `${ticket.workload ? "" : ` with ${Number(extent.subjects)} subjects`} for ${toLasts(extent.minutes)}` : "";
    return textAround(plan.name, `${does} ticket ${ticket.ticket} ${ticket.staff ? "to administer" : ticket.workload ? "of workload" : "of flow"} ${ticket.flow}${granted}`, Date.now(), toReason(reason));
  }, [extent, reason]);
  const flow = plan.flows.find(({ name }) => name === ticket.flow), finds = flow?.finds ?? [];
  const notFound = flow?.fields.filter((given) => !finds.some(({ collection, field }) => collection === given.collection && field === given.field)) ?? [];
  const indexed = (flow ? [...queriedFields(plan, flow), ...countedFields(plan, flow)] : [])
    .filter((one, i, all) => all.findIndex(({ collection, field }) => collection === one.collection && field === one.field) === i);
  // Without these options the command would approve all that was asked for.
  const lowered = (Number(extent.subjects) < most.subjects ? ` --subjects ${Number(extent.subjects)}` : "") + (extent.minutes < most.minutes ? ` --for ${toLasts(extent.minutes)}` : "");
  const sign = async (_: string, signer: Signer): Promise<void> => {
    await call("v1/orders", { method: "POST", body: await signNote(text, signer) });
    done(ticket.ticket);
  };
  return (
    <Dialog title={t.answer[does](ticket.ticket)} close={close} isWide>
      <p><b>{ticket.staff ? admins.asked[ticket.staff](plain(ticket.party), plain(ticket.flow), plain(ticket.purpose))
        : ticket.workload ? (ticket.code ? code : logs).asked(plain(ticket.party), plain(ticket.workload), plain(ticket.purpose))
        : says.asked(plain(ticket.party), plain(ticket.flow), ticket.subjects, number(ticket.subjects), plain(ticket.purpose))}</b></p>
      {ticket.workload && !ticket.code && ("who" in session && may(session.who, "read") ? <Engineer ticket={ticket} /> : <p class="verdict open">{staff.engineerHidden}</p>)}
      {approves && (
        <>
          {ticket.staff ? <p>{admins.gives(plain(ticket.party), countries(plan.parties.find(({ name }) => name === ticket.party)?.countries ?? []))}</p>
            : ticket.workload ? <p>{(ticket.code ? code : logs).gives(plain(ticket.party))}</p> : <><p>{t.gives(plain(ticket.party))}</p><Gives fields={notFound} /></>}
          {finds.length > 0 && <><p>{t.finds(plain(ticket.party))}</p><Gives fields={finds} /></>}
          {indexed.length > 0 && <><p>{dataModel.entries.revealed}</p><Gives fields={indexed} /></>}
          <ExtentFields extent={extent} most={most} change={setExtent} />
        </>
      )}
      <ReasonField label={orders.why} isNeeded={!approves} value={reason} change={setReason} />
      {text && (
        <>
          <p>{orders.text}</p>
          <pre tabIndex={0} aria-label={orders.text}>{text.split("\n").map(plain).join("\n")}</pre>
          <div class="apart"><KeyForm label={t.sign[does]} only={party} instead={`holdfast ticket ${does} ${ticket.ticket}${approves ? lowered : ""}`} act={sign} /></div>
        </>
      )}
    </Dialog>
  );
}
