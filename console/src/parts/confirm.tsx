import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import type { Refusal } from "../session/api";
import { refusalOf } from "../session/session";
import { useWords } from "../state";
import { closeDialog, Dialog } from "./dialog";
import { RefusalPanel } from "./refusal";

interface Properties {
  title: string;
  /** The label of the button that acts. */
  action: string;
  /** If it rejects, the dialog stays open and shows why. */
  act: () => Promise<unknown>;
  close: () => void;
  /** The consequence, and any field that the action needs. */
  children: ComponentChildren;
}

/** The one way to confirm what cannot be undone. */
export function Confirm({ title, action, act, close, children }: Properties): VNode {
  const { t } = useWords();
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const submit = (event: Event): void => {
    event.preventDefault();
    setBusy(true);
    setRefusal(undefined);
    act()
      .then(close, (error: unknown) => setRefusal(refusalOf(error)))
      .finally(() => setBusy(false));
  };
  return (
    <Dialog title={title} close={close} isBusy={isBusy}>
      <form onSubmit={submit}>
        {children}
        {refusal && <RefusalPanel refusal={refusal} />}
        <div class="buttons">
          <button type="submit" class="danger" disabled={isBusy}>
            {action}
          </button>
          <button type="button" disabled={isBusy} onClick={closeDialog}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** A button that opens that dialog. */
export function ConfirmButton({ label, ...dialog }: Omit<Properties, "close"> & { label: string }): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class="danger" onClick={() => setOpen(true)}>
        {label} …
      </button>
      {isOpen && <Confirm {...dialog} close={() => setOpen(false)} />}
    </>
  );
}
