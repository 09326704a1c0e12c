import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Confirm } from "../../parts/confirm";
import { call, noteOwnChange } from "../../session/session";
import { useWords } from "../../state";

/** At up to three bytes each, these fit the server's 1000. */
const NOTE_LENGTH_MAX = 300;

export function Acknowledge({ revision, about }: { revision: string; about: string }): VNode {
  const t = useWords().t.findings.acknowledge;
  // The dialog keeps what its reader saw, so the server refuses if the finding has got worse meanwhile.
  const [seen, setSeen] = useState<{ revision: string; about: string }>();
  const [note, setNote] = useState("");
  const act = (): Promise<unknown> =>
    call("v1/status", { method: "POST", body: { revision: seen?.revision, note: note.replaceAll(/\s+/g, " ") } }).finally(noteOwnChange);
  return (
    <>
      <button type="button" onClick={() => setSeen({ revision, about })}>
        {t.action} …
      </button>
      {seen && (
        <Confirm
          title={t.title}
          action={t.action}
          act={act}
          look="main"
          isReady={note.trim() !== "" && seen.revision === revision}
          close={() => setSeen(undefined)}
        >
          <p>{seen.about}</p>
          <p>{t.text}</p>
          {seen.revision !== revision && <p class="refused">{t.changed}</p>}
          <label class="field whole">
            {t.note}
            <textarea
              class="prose"
              rows={3}
              required
              maxLength={NOTE_LENGTH_MAX}
              value={note}
              onInput={(event) => setNote(event.currentTarget.value)}
            />
            <small>{t.readers}</small>
          </label>
        </Confirm>
      )}
    </>
  );
}
