import "./style.css";

import { type ComponentType, render, type VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { App } from "./app";
import type { Source } from "./log/api";
import { Agreement } from "./pages/agreement";
import { Border } from "./pages/border";
import { Evidence } from "./pages/evidence";
import { Front } from "./pages/front";
import { ReceiptPanel } from "./pages/receipt-panel";
import Report from "./pages/report/report";
import { Manual } from "./parts/command";
import { filesOf, type LogFolder, logIn } from "./parts/folder";
import { plain } from "./parts/plain";
import { fetchCheckpoint, followLog, linkTo, openLog, type Page, useWords } from "./state";

/** The public pages as somebody keeps them: one file, opened from disk, for any log. */
const pages: Partial<Record<Page, ComponentType>> = { front: Front, border: Border, agreement: Agreement, evidence: Evidence, report: Report };

/** Where the log lies that somebody means: at the address itself, or beneath it. */
async function findLog(typed: string): Promise<string | undefined> {
  // On the same machine a server gives its evidence out over plain HTTP.
  const scheme = /^(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/i.test(typed) ? "http" : "https";
  const address = /^https?:\/\//i.test(typed) ? typed : `${scheme}://${typed}`;
  if (!URL.canParse(address)) return undefined;
  const { origin, pathname } = new URL(address);
  const folder = origin + pathname.replace(/\/?$/, "/");
  for (const base of [folder, `${folder}log/`]) {
    if (await fetchCheckpoint(base).then(() => true, () => false)) return base;
  }
  return undefined;
}

type Open = (name: string, source: Source) => void;

function AtAddress({ open }: { open: Open }): VNode {
  const t = useWords().t.kept.address;
  const [typed, setTyped] = useState("");
  const [state, setState] = useState<"idle" | "looking" | "none">("idle");
  const go = async (): Promise<void> => {
    setState("looking");
    const base = await findLog(typed.trim());
    if (base) open(new URL(base).host, { base });
    else setState("none");
  };
  return (
    <section class="panel" aria-labelledby="address">
      <h2 id="address">{t.title}</h2>
      <form onSubmit={(event) => { event.preventDefault(); void go(); }}>
        <label class="field">{t.label}
          <input type="text" inputMode="url" autocomplete="off" spellcheck={false} required placeholder="https://trustee.example/log" value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <button type="submit" class="main" disabled={state === "looking"}>{state === "looking" ? t.looking : t.go}</button>
      </form>
      {state === "none" && (
        <div class="verdict bad" role="alert">
          <p><b>{t.none}</b></p>
          <p>{t.noneText} <Manual page="oversee/console" /></p>
        </div>
      )}
    </section>
  );
}

function InFolder({ open }: { open: Open }): VNode {
  const t = useWords().t.kept.folder;
  const [isOver, setOver] = useState(false);
  const [isNone, setNone] = useState(false);
  const take = (log: LogFolder | undefined): void => {
    setNone(!log);
    if (log) open(log.name, { files: log.files });
  };
  return (
    <section class={`panel drop ${isOver ? "over" : ""}`} aria-labelledby="folder" onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
      onDrop={(event) => { event.preventDefault(); setOver(false); if (event.dataTransfer) void filesOf(event.dataTransfer).then((files) => take(logIn(files))); }}>
      <h2 id="folder">{t.title}</h2>
      <p>{t.text}</p>
      <label class="button main">{t.choose}
        <input type="file" class="hidden" {...{ webkitdirectory: true }} onChange={(event) => {
          const files = [...(event.currentTarget.files ?? [])].map((file): [string, File] => [file.webkitRelativePath || file.name, file]);
          event.currentTarget.value = "";
          take(logIn(files));
        }} />
      </label>
      {isNone && <p class="verdict bad" role="alert">{t.none}</p>}
    </section>
  );
}

function Start({ open }: { open: Open }): VNode {
  const { t } = useWords();
  return (
    <>
      <h1>{t.kept.title}</h1>
      <p class="lead">{t.kept.lead}</p>
      <div class="ways">
        <AtAddress open={open} />
        <InFolder open={open} />
        <ReceiptPanel />
      </div>
    </>
  );
}

function Kept(): VNode {
  const { t } = useWords();
  const [chosen, setChosen] = useState<{ name: string }>();
  const open: Open = (name, source) => {
    if (!chosen) followLog();
    setChosen({ name });
    location.hash = linkTo("evidence", { check: 1 });
    void openLog(source);
  };
  const foot = <>{t.kept.foot} <Manual page="oversee/verify" /></>;
  const start = useMemo(() => ({ front: () => <Start open={open} /> }), []);
  if (!chosen) return <App pages={start} corner={null} foot={foot} isClosed />;
  // Loading the page anew is the one way to forget all that was read of a log.
  const leave = (): void => { location.hash = ""; location.reload(); };
  return <App pages={pages} corner={<p class="account"><b>{plain(chosen.name)}</b> <button type="button" class="quiet" onClick={leave}>{t.kept.other}</button></p>} foot={foot} />;
}

/** The caller loads the texts first. */
export function showVerifier(): void {
  render(<Kept />, document.getElementById("app")!);
}

history.replaceState(null, "", "#/");
