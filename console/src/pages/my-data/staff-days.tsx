import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { StaffAccess } from "../../log/staff-report";
import { useWords } from "../../state";
import { Fold } from "./fold";
import { Tickets } from "./tickets";
import { useLegalName } from "./use-names";

/** A busy app has a ticket on most days, and the page must stay short. */
const FIRST = 3;

/** The days on which the app's staff could see this person's data, newest first. The list is the same for everybody. */
export function StaffDays({ access }: { access: StaffAccess[] }): VNode | null {
  const { t: all, countries, day } = useWords();
  const t = all.admins.mine;
  const legalName = useLegalName();
  const [isOpen, setOpen] = useState(false);
  const dates = access.flatMap((one) => (one.by === "ticket" ? [one["first-day"], one["last-day"]] : [])).sort();
  const lines = access
    .filter(({ by }) => by !== "unrecorded")
    .toSorted((a, b) => (b["last-day"] ?? "").localeCompare(a["last-day"] ?? ""))
    .map(({ to, countries: codes = [], abroad, "first-day": first, "last-day": last }, i) => {
      const [from, until] = [day(`${first}T12:00`), day(`${last}T12:00`)];
      const days = first === last ? t.on(from) : t.between(from, until);
      const place = countries(codes) + (abroad ? `, ${all.agreement.abroad}` : "");
      return <li key={i}>{to ? t.ticket(legalName(to, `${last}T24`), place, days) : t.unticketed(days)}</li>;
    });
  if (lines.length === 0) return null;
  return (
    <section aria-labelledby="staff-days">
      <h2 id="staff-days">{t.title}</h2>
      <p class="soft">{t.text}</p>
      <ul class="warnings">{lines.slice(0, FIRST)}</ul>
      {lines.length > FIRST && (
        <div class="fold-lines">
          <Fold title={t.earlier}>
            <ul class="warnings">{lines.slice(FIRST)}</ul>
          </Fold>
        </div>
      )}
      {dates.length > 0 && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{all.myData.tickets}</summary>
          {isOpen && <Tickets first={`${dates[0]}T00:00Z`} last={`${dates.at(-1)}T23:59:59Z`} isMeant={({ staff }) => Boolean(staff?.approved)} />}
        </details>
      )}
    </section>
  );
}
