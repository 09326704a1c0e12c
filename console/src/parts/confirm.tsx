import { type ComponentChildren, createContext, type VNode } from "preact";
import { useState } from "preact/hooks";

import type { Refusal } from "../session/api";
import { refusalOf } from "../session/session";
import { useWords } from "../state";
import { closeDialog, Dialog } from "./dialog";
import { RefusalPanel } from "./refusal";

interface Properties {
  title: string;
  /** The label of the button that acts. Omit it and `act` if the children have the button: a signature needs its own form. */
  action?: string;
  /** If it rejects, the dialog stays open and shows why. */
  act?: () => Promise<unknown>;
  /** False while a field is missing. */
  isReady?: boolean;
  /** The class of the button that opens the dialog. With "main", the action is not marked as dangerous in the dialog either. */
  look?: string;
  close: () => void;
  /** The consequence, and any field that the action needs. */
  children: ComponentChildren;
}

/** Lets a form inside the dialog say that its request is under way, and can no longer be cancelled. */
export const SetBusy = createContext<(isBusy: boolean) => void>(() => undefined);

/** The one way to confirm what cannot be undone. */
export function Confirm({ title, action, act, isReady = true, look, close, children }: Properties): VNode {
  const { t } = useWords();
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const submit = (event: Event): void => {
    event.preventDefault();
    if (!act) return;
    setBusy(true);
    setRefusal(undefined);
    act()
      .then(close, (error: unknown) => setRefusal(refusalOf(error)))
      .finally(() => setBusy(false));
  };
  const Body = act ? "form" : "div";
  return (
    <Dialog title={title} close={close} isBusy={isBusy} isWide={!act}>
      <Body onSubmit={submit}>
        <SetBusy.Provider value={setBusy}>{children}</SetBusy.Provider>
        {refusal && <RefusalPanel refusal={refusal} />}
        <div class="buttons apart">
          {act && (
            <button type="submit" class={look === "main" ? look : "danger"} disabled={isBusy || !isReady}>
              {action}
            </button>
          )}
          <button type="button" disabled={isBusy} onClick={closeDialog}>
            {t.cancel}
          </button>
        </div>
      </Body>
    </Dialog>
  );
}

/** A button that opens that dialog. */
export function ConfirmButton({ label, ...dialog }: Omit<Properties, "close"> & { label: string }): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class={dialog.look ?? "danger"} disabled={dialog.isReady === false} onClick={() => setOpen(true)}>
        {label} …
      </button>
      {isOpen && <Confirm {...dialog} close={() => setOpen(false)} />}
    </>
  );
}
