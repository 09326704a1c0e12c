import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { Dialog } from "../../parts/dialog";
import { useWords } from "../../state";
import type { Source } from "./copy";
import { EraseDialog } from "./erase";
import { countOf, hasFiles, type Held } from "./held";
import { MissingFiles } from "./missing-files";
import { SaveArchive } from "./save-archive";
import { useNames } from "./use-names";

interface Properties {
  held: Held;
  plan: Plan;
  source: Source;
}

function DownloadDialog({ held, plan, close }: Properties & { close: () => void }): VNode {
  const { myData, dataModel, files } = useWords().t;
  const t = myData.take;
  const names = useNames();
  const tables = (part: "collections" | "referenced-in", label: (name: string) => string): VNode[] =>
    Object.entries(held[part] ?? {})
      .filter(([, collection]) => countOf(collection) > 0)
      .map(([name]) => <SaveArchive key={part + name} held={held} label={label(names.collection(name))} only={`${part}/${name}`} />);
  const isArchive = hasFiles(held, plan);
  return (
    <Dialog title={t.title} close={close}>
      <p>{t.text}</p>
      <MissingFiles held={held} />
      <div class="buttons save-all">
        {isArchive && <SaveArchive held={held} look="main" label={files.mine.zip} />}
        <SaveArchive held={held} only="json" look={isArchive ? "" : "main"} label={isArchive ? files.mine.json : t.json} />
      </div>
      {isArchive && <p class="soft small">{files.mine.zipText}</p>}
      <p>{t.csvText}</p>
      <div class="buttons">
        {tables("collections", t.csv)}
        {tables("referenced-in", dataModel.mine.csv)}
      </div>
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
  const { held, plan, source } = properties;
  const [open, setOpen] = useState<"download" | "erase">();
  const show = (dialog: typeof open): void => {
    source.refresh();
    setOpen(dialog);
  };
  const close = (): void => setOpen(undefined);
  return (
    <>
      <p class="rights">
        <button type="button" class="main" aria-haspopup="dialog" onClick={() => show("download")}>
          {mySummary.actions.download}
        </button>
        <button type="button" onClick={goToChoices}>
          {mySummary.actions.choices}
        </button>
        <button type="button" class="danger" aria-haspopup="dialog" aria-label={myData.erase.open} onClick={() => show("erase")}>
          {mySummary.actions.erase}
        </button>
      </p>
      {open === "download" && <DownloadDialog {...properties} close={close} />}
      {open === "erase" && <EraseDialog held={held} hasFiles={hasFiles(held, plan)} close={close} />}
    </>
  );
}
