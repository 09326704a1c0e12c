import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { partyOfStaff } from "../log/staff";
import { HowTo } from "../parts/command";
import { plain } from "../parts/plain";
import { RefusalPanel } from "../parts/refusal";
import { useLog, useWords } from "../state";
import type { Texts } from "../text/en";
import type { Refusal } from "./api";
import { KeyError, type KeyFile, openKeyFile, readKeyFile, type Signer, signerOf } from "./key-file";
import { dropKey, keepKey, keptKey, keptKeys } from "./kept-keys";
import { refusalOf, useSession } from "./session";
import { NoSignIn, OtherAddress } from "./sign";

const FILE_BYTES_MAX = 4096;
type Fault = keyof Texts["signIn"]["faults"] | OtherAddress;

interface Properties {
  /** What the button says. */
  label: (party: string) => string;
  act: (party: string, signer: Signer) => Promise<void>;
  /** The party whose key it must be. */
  only?: string;
  /** The command that does the same without a page. */
  instead: string;
}

/** Has a party's key do something: a key file, or a key that the browser keeps. */
export function KeyForm({ label, act, only, instead }: Properties): VNode {
  const { t: { signIn: t } } = useWords();
  const log = useLog();
  const parties = log.phase === "open" ? log.adoptions[0]?.plan.parties : undefined;
  const [kept, setKept] = useState<string[]>([]);
  const [file, setFile] = useState<KeyFile>();
  const [passphrase, setPassphrase] = useState("");
  const [isKept, setKeep] = useState(false);
  const [done, setDone] = useState<number>();
  const [fault, setFault] = useState<Fault>();
  const [refusal, setRefusal] = useState<Refusal>();
  const [isOver, setOver] = useState(false);
  const typed = useRef<HTMLInputElement>(null), go = useRef<HTMLButtonElement>(null);
  useEffect(() => void keptKeys().then(setKept), []);
  useEffect(() => (file?.isSealed ? typed.current : go.current)?.focus(), [file]);

  // A staff key can sign in, and can then sign in that session. The server checks its delegation.
  const session = useSession(), takesStaff = session.phase !== "in" || session.who.staff !== undefined;
  const employerOf = (key: string): string | undefined => (takesStaff ? partyOfStaff(key) : undefined);
  /** The key says whose it is: agreements name the parties' keys. */
  const partyOf = (key: string): string | undefined => parties?.find((party) => party.key === key)?.name ?? employerOf(key) ?? (parties ? undefined : key.split("+")[0]);
  const nameOf = (id: string, name: string): string => parties?.find(({ key }) => key.startsWith(`${name}+${id}+`))?.name ?? employerOf(name) ?? name;

  /** Whose key it is is known before it is opened: another party's is not offered to sign with. */
  const faultOf = ({ id, name }: KeyFile): Fault | undefined => {
    if (!only || !parties) return undefined;
    const own = parties.find(({ key }) => key.split("+")[1] === id)?.name ?? employerOf(name);
    return !own ? "party" : own !== only ? "other" : undefined;
  };

  const tell = (error: unknown): void => {
    setDone(undefined);
    if (error instanceof KeyError) setFault(error.code);
    else if (error instanceof NoSignIn) setFault("text");
    else if (error instanceof OtherAddress) setFault(error);
    else setRefusal(refusalOf(error));
  };
  const run = async (open: () => Promise<Signer>): Promise<void> => {
    setFault(undefined);
    setRefusal(undefined);
    setDone(0);
    try {
      const signer = await open();
      const party = partyOf(signer.key);
      if (!party || (only && party !== only)) return setDone(undefined), setFault(party ? "other" : "party");
      if (isKept && signer.own) await keepKey(signer.key, signer.own);
      await act(party, signer);
      setDone(undefined);
      setFile(undefined);
    } catch (error) {
      tell(error);
    }
  };
  const choose = async (chosen: File | undefined): Promise<void> => {
    if (!chosen) return;
    setFault(undefined);
    setRefusal(undefined);
    setFile(undefined);
    if (chosen.size > FILE_BYTES_MAX) return setFault("large");
    try {
      const read = readKeyFile(await chosen.text()), fault = faultOf(read);
      if (fault) setFault(fault);
      else setFile(read);
    } catch (error) {
      tell(error);
    }
  };
  const own = kept.filter((key) => !only || partyOf(key) === only);
  const canKeep = isSecureContext;
  const isBusy = done !== undefined;
  return (
    <form class="sign-in-form" onSubmit={(event) => { event.preventDefault(); if (file && !isBusy) void run(() => openKeyFile(file, passphrase, setDone)); }}>
      <p class="aside small">{t.trust(plain(parties?.find(({ role }) => role === "trustee")?.name ?? ""))} <HowTo page="oversee/console" line={instead} /></p>
      {own.length > 0 && !file && (
        <ul class="kept" aria-label={t.party.kept}>
          {own.map((key) => (
            <li key={key}>
              <button type="button" class="main" disabled={isBusy} onClick={() => void run(async () => signerOf(key, (await keptKey(key))!))}>{label(plain(partyOf(key) ?? key.split("+")[0]!))}</button>
              <button type="button" class="quiet" onClick={() => void dropKey(key).then(() => setKept(kept.filter((one) => one !== key)))}>{t.party.forget}</button>
            </li>
          ))}
        </ul>
      )}
      <div class={`drop ${isOver ? "over" : ""}`} onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
        onDrop={(event) => { event.preventDefault(); setOver(false); void choose(event.dataTransfer?.files[0]); }}>
        {file && <p><b>{plain(file.name)}</b> <code>{file.id}</code></p>}
        <label class={file || own.length ? "button" : "button main"}>{file || own.length ? t.party.other : t.party.choose}
          <input type="file" class="hidden" onChange={(event) => { void choose(event.currentTarget.files?.[0]); event.currentTarget.value = ""; }} />
        </label>
        {!file && <p class="soft small">{t.party.file(only ? plain(only) : "treasury")}</p>}
      </div>
      {file?.isSealed && (
        <label class="field">{t.party.passphrase}
          <input ref={typed} type="password" autocomplete="off" value={passphrase} aria-invalid={fault === "passphrase"} onInput={(event) => setPassphrase(event.currentTarget.value)} />
        </label>
      )}
      {file && (canKeep ? (
        <label class="check"><input type="checkbox" checked={isKept} onChange={(event) => setKeep(event.currentTarget.checked)} />
          <span>{t.party.keep}<small>{t.party.keepText}</small></span></label>
      ) : <p class="soft small">{t.party.keepNot}</p>)}
      {file && (
        <p><button ref={go} type="submit" class="main" disabled={isBusy || (file.isSealed && !passphrase)}>{label(plain(nameOf(file.id, file.name)))}</button></p>
      )}
      {isBusy && <p role="status" class="soft">{file?.isSealed && done < 1 ? t.party.opening(`${Math.round(done * 100)} %`) : "…"}</p>}
      {fault && <p class="verdict bad" role="alert"><b>✕</b> {fault instanceof OtherAddress ? t.otherAddress(plain(fault.at), location.origin) : t.faults[fault]}</p>}
      {refusal && <RefusalPanel refusal={refusal} />}
    </form>
  );
}
