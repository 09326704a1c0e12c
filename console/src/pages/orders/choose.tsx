import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { powerFor } from "../../log/staff";
import { useIsTrustee } from "../../parts/command";
import { plain } from "../../parts/plain";
import { may, type Who } from "../../session/session";
import { useWords } from "../../state";
import { maySign, toSerial, type What, WHATS, type Wish } from "./order";

const HOUR = 3_600_000;
const SPANS = { ever: 0, hours: 4 * HOUR, day: 24 * HOUR, week: 7 * 24 * HOUR };

export interface Choice {
  /** "party bytedance"; of one certificate, whoever has it, "certificate ". */
  chosen: string;
  span: keyof typeof SPANS | "good";
  serial: string;
  before: string;
}
export const NOTHING: Choice = { chosen: "", span: "ever", serial: "", before: "" };

const toWish = (what: What, name: string): Wish => {
  switch (what) {
    case "certificate": return { does: "suspend", what, name: "", party: name };
    case "certificates": return { does: "revoke", what, name, before: 0 };
    default: return { does: "suspend", what, name };
  }
};

/** What the fields say; nothing while one of them is missing. */
export function wishOf({ chosen, span, serial, before }: Choice, now: number): Wish | undefined {
  if (!chosen) return undefined;
  const [what, name = ""] = chosen.split(" ") as [What, string?], wish = toWish(what, name);
  const until = span !== "good" && SPANS[span] ? { until: now + SPANS[span] } : {};
  if (wish.what === "certificate") return toSerial(serial) ? { ...wish, name: toSerial(serial), ...(span === "good" ? { does: "revoke" } : until) } : undefined;
  // Certificates say to the second since when they are valid, and one of this very second is meant too.
  return wish.what === "certificates" ? { ...wish, before: before ? Date.parse(before) : now - (now % 1000) + 1000 } : { ...wish, ...until };
}

/** What a party may stop by its signature, or with others. */
export function Choose({ plan, who, choice, change }: { plan: Plan; who: Who; choice: Choice; change: (next: Choice) => void }): VNode {
  const { t: { orders: t } } = useWords(), isTrustee = useIsTrustee();
  const { chosen, span, serial, before } = choice, [what] = chosen.split(" ");
  const parties = plan.parties.map(({ name }) => name);
  const names: Record<What, string[]> = {
    party: parties, flow: plan.flows.map(({ name }) => name), module: [...new Set(plan.flows.map(({ module }) => module).filter(Boolean))],
    certificate: [...parties, ""], certificates: parties,
  };
  const offered = WHATS.filter((one) => may(who, powerFor(`suspend ${one}`))).map((one) => ({ one, own: names[one].filter((name) => maySign(plan, who.party, toWish(one, name))) })).filter(({ own }) => own.length > 0);
  // The field shows the option alone, without its group.
  const inWords = (one: What, name: string): string => t.ofParty[one]?.(name) ?? name;
  const set = (next: Partial<Choice>): void => change({ ...choice, ...next });
  return (
    <div class="pair">
      <label class="field">{t.which}
        <select value={chosen} onChange={(event) => change({ ...NOTHING, chosen: event.currentTarget.value })}>
          <option value="">{t.choose}</option>
          {offered.map(({ one, own }) => (
            <optgroup key={one} label={t.groups[one]}>{own.map((each) => <option key={each} value={`${one} ${each}`}>{inWords(one, plain(each) || t.anybody)}</option>)}</optgroup>
          ))}
        </select>
      </label>
      {what === "certificates" ? (
        <label class="field">{t.before}
          <input type="date" value={before} onInput={(event) => set({ before: event.currentTarget.value })} />
          <small>{t.beforeText}</small>
        </label>
      ) : (
        <label class="field">{t.long}
          <select value={span} onChange={(event) => set({ span: event.currentTarget.value as Choice["span"] })}>
            {(Object.keys(SPANS) as (keyof typeof SPANS)[]).map((one) => <option key={one} value={one}>{t.spans[one]}</option>)}
            {what === "certificate" && <option value="good">{t.spans.good}</option>}
          </select>
        </label>
      )}
      {what === "certificate" && (
        <label class="field">{t.serial}
          <input type="text" maxLength={80} autocomplete="off" spellcheck={false} value={serial} aria-invalid={serial !== "" && !toSerial(serial)} onInput={(event) => set({ serial: event.currentTarget.value })} />
          <small>{isTrustee ? <code>openssl x509 -noout -serial -in {t.file}</code> : t.serialText}</small>
        </label>
      )}
    </div>
  );
}
