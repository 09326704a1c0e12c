import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { shortKey, STAFF_LABEL } from "../../log/staff";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { Told } from "../../parts/told";
import type { Refusal } from "../../session/api";
import { createKeyFile } from "../../session/key-file";
import { refusalOf } from "../../session/session";
import { useWords } from "../../state";

const PASSPHRASE_MIN = 12;
interface Created {
  file: string;
  key: string;
}
const fileNameOf = (key: string): string => shortKey(key).replaceAll(/[@+]/g, "-");
const savePrivate = ({ file, key }: Created): void => save(`${fileNameOf(key)}.key`, "application/octet-stream", file);

/** Creates a staff key in the browser, without a request to the server. */
export function CreateKey({ parties }: { parties: string[] }): VNode {
  const t = useWords().t.staff.create;
  const [party, setParty] = useState(parties[0]!);
  const [passphrase, setPassphrase] = useState("");
  const [repeated, setRepeated] = useState("");
  const [progress, setProgress] = useState<number>();
  const [created, setCreated] = useState<Created>();
  const [refusal, setRefusal] = useState<Refusal>();
  const differs = !passphrase.startsWith(repeated);
  const submit = (event: Event): void => {
    event.preventDefault();
    setProgress(0);
    createKeyFile(STAFF_LABEL + party, passphrase, (done) => setProgress(Math.round(done * 100)))
      .then((next) => {
        setCreated(next);
        savePrivate(next);
      })
      .catch((error: unknown) => setRefusal(refusalOf(error)))
      .finally(() => setProgress(undefined));
  };
  if (created) {
    return (
      <>
        <Told>✓ {t.saved}</Told>
        <p>{t.next(plain(party))}</p>
        <pre tabIndex={0} aria-label={t.publicKey}>
          {created.key}
        </pre>
        <p class="buttons after">
          <button type="button" onClick={() => save(`${fileNameOf(created.key)}.txt`, "text/plain", `${created.key}\n`)}>
            {t.savePublic}
          </button>
          <button type="button" onClick={() => savePrivate(created)}>
            {t.saveAgain}
          </button>
        </p>
      </>
    );
  }
  return (
    <form onSubmit={submit}>
      <p>{t.text}</p>
      <label class="field">
        {t.party}
        <select value={party} onChange={(event) => setParty(event.currentTarget.value)}>
          {parties.map((name) => (
            <option key={name} value={name}>
              {plain(name)}
            </option>
          ))}
        </select>
      </label>
      <div class="pair">
        <label class="field">
          {t.passphrase}
          <input type="password" autocomplete="new-password" value={passphrase} onInput={(event) => setPassphrase(event.currentTarget.value)} />
          <small>{t.passphraseText}</small>
        </label>
        <label class="field">
          {t.repeat}
          <input
            type="password"
            autocomplete="new-password"
            value={repeated}
            aria-invalid={differs}
            onInput={(event) => setRepeated(event.currentTarget.value)}
          />
          {differs && <small role="alert">{t.differs}</small>}
        </label>
      </div>
      <p class="buttons">
        <button type="submit" class="main" disabled={progress !== undefined || passphrase.length < PASSPHRASE_MIN || repeated !== passphrase}>
          {t.submit}
        </button>
        {progress !== undefined && <progress max={100} value={progress} aria-label={t.title} />}
      </p>
      {refusal && <RefusalPanel refusal={refusal} />}
    </form>
  );
}
