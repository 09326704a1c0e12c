import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { Dialog } from "../../parts/dialog";
import { save } from "../../parts/save";
import { useWords } from "../../state";
import { EraseDialog } from "./erase";
import { hasFiles, type Held, toCsv, typesOf } from "./held";
import { MissingFiles } from "./missing-files";
import { SaveArchive } from "./save-archive";
import { useNames } from "./use-names";

interface Properties {
  held: Held;
  plan: Plan;
  /** Saves the export as JSON, which has no files. */
  saveAll: () => void;
}

function DownloadDialog({ held, plan, saveAll, close }: Properties & { close: () => void }): VNode {
  const { myData, dataModel, files } = useWords().t;
  const t = myData.take;
  const names = useNames();
  const tables = (collections: Held["collections"], prefix: string, label: (name: string) => string): VNode[] =>
    Object.entries(collections)
      .filter(([, { records }]) => records.length > 0)
      .map(([name, collection]) => (
        <button
          key={prefix + name}
          type="button"
          onClick={() => save(`${prefix}${name}.csv`, "text/csv;charset=utf-8", toCsv(collection, typesOf(plan, name)))}
        >
          {label(names.collection(name))}
        </button>
      ));
  const isArchive = hasFiles(held, plan);
  return (
    <Dialog title={t.title} close={close}>
      <p>{t.text}</p>
      <MissingFiles held={held} />
      <div class="buttons save-all">
        {isArchive && <SaveArchive subject={held.subject} look="main" />}
        <button type="button" class={isArchive ? "" : "main"} onClick={saveAll}>
          {isArchive ? files.mine.json : t.json}
        </button>
      </div>
      {isArchive && <p class="soft small">{files.mine.zipText}</p>}
      <p>{t.csvText}</p>
      <p class="buttons">
        {tables(held.collections, "", t.csv)}
        {tables(held["referenced-in"] ?? {}, "referenced-in-", dataModel.mine.csv)}
      </p>
    </Dialog>
  );
}

/** A link cannot lead there, because the address's fragment is the route. */
function goToChoices(): void {
  const heading = document.getElementById("choices");
  heading?.focus({ preventScroll: true });
  heading?.scrollIntoView();
}

export function Actions(properties: Properties): VNode {
  const { mySummary, myData } = useWords().t;
  const { held, plan, saveAll } = properties;
  const [open, setOpen] = useState<"download" | "erase">();
  const close = (): void => setOpen(undefined);
  return (
    <>
      <p class="rights">
        <button type="button" class="main" aria-haspopup="dialog" onClick={() => setOpen("download")}>
          {mySummary.actions.download}
        </button>
        <button type="button" onClick={goToChoices}>
          {mySummary.actions.choices}
        </button>
        <button type="button" class="danger" aria-haspopup="dialog" aria-label={myData.erase.open} onClick={() => setOpen("erase")}>
          {mySummary.actions.erase}
        </button>
      </p>
      {open === "download" && <DownloadDialog {...properties} close={close} />}
      {open === "erase" && <EraseDialog held={held} hasFiles={hasFiles(held, plan)} saveAll={saveAll} close={close} />}
    </>
  );
}
