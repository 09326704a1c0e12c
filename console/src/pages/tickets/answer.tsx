import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { countedFields, queriedFields } from "../../agreement/data-model";
import type { Plan } from "../../agreement/plan";
import { minutesOf, toLasts } from "../../log/lasts";
import { Confirm } from "../../parts/confirm";
import { Gives } from "../../parts/gives";
import { plain } from "../../parts/plain";
import { ReasonField } from "../../parts/reason-field";
import { call, may, useSession } from "../../session/session";
import { useWords } from "../../state";
import { textAround, toReason } from "../orders/order";
import { SignText } from "../orders/sign-text";
import { ExtentFields, isWithin } from "./extent";
import { TicketFacts } from "./facts";
import type { Ticket } from "./ticket";

interface Properties {
  plan: Plan;
  party: string;
  does: "approve" | "refuse";
  ticket: Ticket;
  close: () => void;
  done: (ticket: number) => void;
}

/** The approver answers by a signed order, for what was asked or for less. The page shows what would leave, and the text that is signed. */
export default function Answer({ plan, party, does, ticket, close, done }: Properties): VNode {
  const { t: { tickets: t, orders, colon, staff, dataModel, admins, workloads: { logs, code } }, countries } = useWords();
  const session = useSession(), seesNames = "who" in session && may(session.who, "read");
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
  const send = async (body: string): Promise<void> => {
    await call("v1/orders", { method: "POST", body });
    done(ticket.ticket);
  };
  return (
    <Confirm title={t.answer[does](ticket.ticket)} close={close}>
      <TicketFacts one={ticket} />
      {ticket.workload && !ticket.code && <p class={ticket.engineer ? "soft small" : "verdict open"}>{ticket.engineer ? logs.engineerText : seesNames ? t.engineerUnread : staff.engineerHidden}</p>}
      {ticket.engineer && ticket.staff === "rights" && <p>{ticket.account ? admins.accountCheck : admins.account + colon + admins.accountGone}</p>}
      {!approves && <p>{t.endText}</p>}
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
      {text && <SignText text={text} party={party} label={t.sign[does]} instead={`holdfast ticket ${does} ${ticket.ticket}${approves ? lowered : ""}`} send={send} />}
    </Confirm>
  );
}
