import type { VNode } from "preact";

import type { Told } from "../../log/report";
import type { RightsCheck } from "../../log/staff-report";
import type { Engineers, StaffTold, TicketTold } from "../../log/tickets";
import { plain } from "../../parts/plain";
import { Table } from "../../parts/table";
import { linkTo, useWords } from "../../state";
import { Decision, Engineer, isOver } from "../ticket-told";

type Reading = { now: number; engineers: Engineers };

function Access({ ticket, staff, now }: { ticket: TicketTold; staff: StaffTold; now: number }): VNode {
  const { t: all, moment, number } = useWords();
  const t = all.admins.report;
  const hadRights = staff.approved !== null && staff.access === "rights";
  return (
    <>
      {hadRights && <div>{staff.granted ? t.granted(moment(staff.granted)) : t.ungranted}</div>}
      {staff.granted && staff.rights_ended && <div>{t.rightsEnded(moment(staff.rights_ended))}</div>}
      {hadRights && isOver(ticket, now) && !staff.rights_ended && <div class="refused">{t.unconfirmed}</div>}
      {staff.last_sign_in && <div>{t.signIns(number(staff.sign_ins), moment(staff.last_sign_in))}</div>}
      {!hadRights && !staff.last_sign_in && t.unused}
    </>
  );
}

function TicketRow({ ticket, staff, now, engineers }: Reading & { ticket: TicketTold; staff: StaffTold }): VNode {
  const { t: all, moment, countries } = useWords();
  const t = all.admins.report;
  return (
    <tr>
      <th scope="row">
        {plain(ticket.party)}
        <Engineer ticket={ticket} of={engineers} />
        <small class={staff.abroad ? "abroad" : ""}>
          {countries(staff.countries)}
          {staff.abroad && `, ${all.agreement.abroad}`}
        </small>
      </th>
      <td data-label={t.why} class="whole">
        {plain(ticket.purpose)}
        <small>{all.admins.access[staff.access](plain(ticket.flow))}</small>
        <small>
          <a href={linkTo("evidence", { entry: ticket.ticket })}>{all.tickets.name(ticket.ticket)}</a>, {moment(ticket.asked)}
        </small>
      </td>
      <td data-label={t.decision} class="whole">
        <Decision ticket={ticket} now={now} />
      </td>
      <td data-label={t.access} class="whole">
        <Access ticket={ticket} staff={staff} now={now} />
      </td>
    </tr>
  );
}

function Checks({ checks }: { checks: RightsCheck[] }): VNode {
  const { t: all, moment } = useWords();
  const t = all.admins;
  return (
    <>
      <h3>{t.report.checks}</h3>
      <ul class="rules">
        {checks.map(({ entry, at, workload, result, right }) => (
          <li key={entry}>
            <span class={!right || result === "unticketed" ? "refused" : ""}>
              {right ? t.checks[result]?.(plain(workload)) : t.report.violation(plain(workload), plain(result))}
            </span>
            <small>
              <a href={linkTo("evidence", { entry })}>{moment(at)}</a>
            </small>
          </li>
        ))}
      </ul>
    </>
  );
}

/** Who could administer the apps in a report's period. `hasTerm` says whether one of its agreements has `staff`. */
export function Administrators({ told, hasTerm, ...reading }: Reading & { told: Told; hasTerm: boolean }): VNode | null {
  const t = useWords().t.admins.report;
  const rows = told.tickets.flatMap((ticket) =>
    ticket.staff ? [<TicketRow key={ticket.ticket} ticket={ticket} staff={ticket.staff} {...reading} />] : [],
  );
  if (!hasTerm && rows.length === 0 && !told.rights_checks) return null;
  return (
    <section class="administrators" aria-labelledby="administrators">
      <h2 id="administrators">{t.title}</h2>
      <p class={rows.length > 0 ? "soft" : ""}>{rows.length > 0 ? t.text : t.none}</p>
      {rows.length > 0 && (
        <Table name={t.tickets} class="stacked endpoints" heads={[t.who, t.why, t.decision, t.access]}>
          {rows}
        </Table>
      )}
      {told.rights_checks && <Checks checks={told.rights_checks} />}
    </section>
  );
}
