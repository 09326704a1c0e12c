import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { fromHex, toBase64Url } from "../log/bytes";
import type { Entry } from "../log/entry";
import { plain } from "../parts/plain";
import { useAnswer, useWords } from "../state";

/** Piece by piece, since an export can be larger than what a page should hold. The payload of a stored file is its SHA-256 in hex. */
async function digestOf(salt: Uint8Array, file: File, isStoredFile: boolean, signal: AbortSignal): Promise<string> {
  const salted = sha256.create().update(salt), hash = isStoredFile ? sha256.create() : salted, reader = file.stream().getReader();
  for (let piece = await reader.read(); !piece.done && !signal.aborted; piece = await reader.read()) hash.update(piece.value);
  if (isStoredFile) salted.update(utf8ToBytes(bytesToHex(hash.digest())));
  return toBase64Url(salted.digest());
}

/** Is one of `files` what the entry is about? As `holdfast log check-receipt --payload --salt`. */
export default function PayloadCheck({ entry: { digest, file: stored }, files }: { entry: Entry; files: File[] }): VNode {
  const { t: { receipt: { payload: t } }, list } = useWords();
  const [typed, setTyped] = useState("");
  const hex = typed.trim().toLowerCase(), salt = /^[0-9a-f]{32}$/.test(hex) ? fromHex(hex) : undefined;
  const { value: digests, trouble } = useAnswer(async (signal) => salt && (await Promise.all(files.map((file) => digestOf(salt, file, stored !== undefined, signal)))), [hex, files, stored]);
  const names = list(files.map(({ name }) => plain(name)));
  if (!digest) return <p class="verdict open" role="status">{t.none(names)}</p>;
  const same = digests && files[digests.indexOf(digest)];
  return (
    <div class={`verdict ${same ? "good" : digests || trouble ? "bad" : "open"}`}>
      <p role="status"><b>{same ? `✓ ${t.same(plain(same.name))}` : digests ? `✕ ${t.other(names)}` : trouble ? t.unread : t.open(names)}</b></p>
      <label class="field">{t.salt}
        <input type="text" autocomplete="off" spellcheck={false} value={typed} aria-invalid={hex !== "" && !salt} onInput={(event) => setTyped(event.currentTarget.value)} />
        <small>{t.saltText}</small>
      </label>
    </div>
  );
}
