import type { ComponentChildren, VNode } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";

import { useWords } from "../state";

interface Properties {
  title: ComponentChildren;
  /** Whoever opened it takes it away then. */
  close: () => void;
  /** Something is under way that its reader should see the end of. */
  isBusy?: boolean;
  isWide?: boolean;
  children: ComponentChildren;
}

/** For a button in a dialog. The browser gives the focus back to where it was. */
export const closeDialog = ({ currentTarget }: { currentTarget: Element }): void => currentTarget.closest("dialog")?.close();

/** Over the page, which stays as it is. It begins at its heading, so that this is read first. */
export function Dialog({ title, close, isBusy = false, isWide = false, children }: Properties): VNode {
  const { t } = useWords();
  const dialog = useRef<HTMLDialogElement>(null), heading = useRef<HTMLHeadingElement>(null), id = useId();
  useEffect(() => dialog.current?.showModal(), []);
  // What it says next is read from its heading too: the button that led there is gone.
  useEffect(() => heading.current?.focus(), [title]);
  // The second half of a double click lands on whatever the first half put under the pointer.
  const ignoreRepeat = (event: MouseEvent): void => {
    if (event.detail < 2 || !(event.target as Element).closest("button")) return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <dialog ref={dialog} class={isWide ? "wide" : ""} aria-labelledby={id} onClickCapture={ignoreRepeat} onClose={close} onCancel={(event) => isBusy && event.preventDefault()}>
      <button type="button" class="close" aria-label={t.agreement.close} disabled={isBusy} onClick={closeDialog}>×</button>
      <h2 id={id} ref={heading} tabIndex={-1}>{title}</h2>
      {children}
    </dialog>
  );
}
