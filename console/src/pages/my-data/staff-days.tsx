import type { VNode } from "preact";

import type { StaffAccess } from "../../log/staff-report";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";

/** A busy app has a ticket on most days, and the page must stay short. */
const FIRST = 3;

/** The days on which the app's staff could see this person's data, newest first. The list is the same for everybody. */
export function StaffDays({ access }: { access: StaffAccess[] }): VNode | null {
  const { t: all, countries, day } = useWords();
  const t = all.admins.mine;
  const lines = access
    .filter(({ by }) => by !== "unrecorded")
    .toSorted((a, b) => (b["last-day"] ?? "").localeCompare(a["last-day"] ?? ""))
    .map(({ to, countries: codes = [], abroad, "first-day": first, "last-day": last }, i) => {
      const [from, until] = [day(`${first}T12:00`), day(`${last}T12:00`)];
      const days = first === last ? t.on(from) : t.between(from, until);
      return <li key={i}>{to ? t.ticket(plain(to), countries(codes) + (abroad ? `, ${all.agreement.abroad}` : ""), days) : t.unticketed(days)}</li>;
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
    </section>
  );
}
