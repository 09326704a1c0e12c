import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { type Party, type Power, POWERS } from "../../agreement/party";
import { toBase64Url, utf8 } from "../../log/bytes";
import { parseKey } from "../../log/note";
import { nameDigest, partyOfStaff, STAFF_LABEL } from "../../log/staff";
import { capital, plain } from "../../parts/plain";
import { useWords } from "../../state";
import { toReason } from "../orders/order";
import { SignOrder } from "./sign-order";

const DAY_MS = 86_400_000;
const dayFromNow = (days: number): string => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);

/** The form with which the holder of a party's key delegates. */
export function Delegate({ agreement, party, done }: { agreement: string; party: Party; done: () => void }): VNode {
  const { staff } = useWords().t;
  const t = staff.delegate;
  const [key, setKey] = useState("");
  const [typedName, setName] = useState("");
  const [powers, setPowers] = useState<Power[]>(party.delegable.filter((power) => power === "read"));
  const [lastDay, setLastDay] = useState(dayFromNow(90));
  const [salt] = useState(() => crypto.getRandomValues(new Uint8Array(32)));
  const name = toReason(typedName);
  const until = Date.parse(lastDay) + DAY_MS;
  const isKey = parseKey(key) !== undefined && partyOfStaff(key) === party.name;
  const toggle = (power: Power): void => setPowers(POWERS.filter((one) => powers.includes(one) !== (one === power)));
  return (
    <>
      <label class="field">
        {staff.create.publicKey}
        <input
          type="text"
          autocomplete="off"
          spellcheck={false}
          value={key}
          aria-invalid={key !== "" && !isKey}
          onInput={(event) => setKey(event.currentTarget.value.trim())}
        />
        {key === "" || isKey ? <small>{t.keyText}</small> : <small role="alert">{t.wrongKey(STAFF_LABEL + plain(party.name))}</small>}
      </label>
      <div class="pair">
        <label class="field">
          {t.name}
          <input type="text" autocomplete="off" maxLength={200} value={typedName} onInput={(event) => setName(event.currentTarget.value)} />
          <small>{t.nameText}</small>
        </label>
        <label class="field">
          {t.lastDay}
          <input
            type="date"
            min={dayFromNow(0)}
            value={lastDay}
            aria-invalid={!(until > Date.now())}
            onInput={(event) => setLastDay(event.currentTarget.value)}
          />
        </label>
      </div>
      <div role="group" aria-label={t.powers}>
        {party.delegable.map((power) => (
          <label key={power} class="check">
            <input type="checkbox" checked={powers.includes(power)} onChange={() => toggle(power)} />
            <span>
              {capital(staff.powers[power])}
              <small>{staff.powerTexts[power]}</small>
            </span>
          </label>
        ))}
      </div>
      {isKey && name && powers.length > 0 && until > Date.now() ? (
        <SignOrder
          agreement={agreement}
          party={party.name}
          does="delegate"
          done={done}
          terms={`${key} of ${party.name} with ${powers.join()} named ${nameDigest(salt, name)} until ${new Date(until).toISOString()}`}
          headers={{ "Holdfast-Staff-Name": toBase64Url(new Uint8Array([...salt, ...utf8.encode(name)])) }}
        />
      ) : (
        <p class="soft">{t.incomplete}</p>
      )}
    </>
  );
}
