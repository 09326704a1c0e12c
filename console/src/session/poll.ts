import { type Refusal, send } from "./api";
import { getSession, refusalOf, type Session } from "./session";

export const POLL_MS = 10_000;
const HIDDEN_POLL_MS = 60_000;

/**
 * Fetches `path` until the returned function is called, or until the server refuses the caller. It pauses while the session is over.
 * It does not use `call()`: a request in the background must not open the dialog of an ended session.
 */
export function poll<T>(path: string, onValue: (value: T) => void, onFailure?: (refusal: Refusal) => void): () => void {
  let isStopped = false;
  let isBusy = false;
  let last = 0;
  let over: Session | undefined;
  const ask = async (): Promise<void> => {
    const session = getSession();
    if (isStopped || isBusy || session === over || (document.visibilityState !== "visible" && Date.now() - last < HIDDEN_POLL_MS)) return;
    isBusy = true;
    last = Date.now();
    try {
      const value = (await (await send(path)).json()) as T;
      if (!isStopped) onValue(value);
    } catch (error) {
      const refusal = refusalOf(error);
      if (!isStopped) onFailure?.(refusal);
      if (refusal.status === 401) over = session;
      if (refusal.status === 403) isStopped = true;
    }
    isBusy = false;
  };
  const go = (): void => void ask();
  const timer = setInterval(go, POLL_MS);
  document.addEventListener("visibilitychange", go);
  go();
  return () => {
    isStopped = true;
    clearInterval(timer);
    document.removeEventListener("visibilitychange", go);
  };
}
