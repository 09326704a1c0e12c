import { type Refusal, send } from "./api";
import { refusalOf } from "./session";

export const POLL_MS = 10_000;
const HIDDEN_POLL_MS = 60_000;
const TIMEOUT_MS = 30_000;

/**
 * Fetches `path` until the returned function is called, or until the server refuses the session.
 * It does not use `call()`: a request in the background must not open the dialog of an ended session.
 */
export function poll<T>(path: string, onValue: (value: T) => void, onFailure?: (refusal: Refusal) => void): () => void {
  let isStopped = false;
  let isBusy = false;
  let last = 0;
  const ask = async (): Promise<void> => {
    if (isStopped || isBusy || (document.visibilityState !== "visible" && Date.now() - last < HIDDEN_POLL_MS)) return;
    isBusy = true;
    last = Date.now();
    try {
      const value = (await (await send(path, { signal: AbortSignal.timeout(TIMEOUT_MS) })).json()) as T;
      if (!isStopped) onValue(value);
    } catch (error) {
      const refusal = refusalOf(error);
      if (!isStopped) onFailure?.(refusal);
      if (refusal.status === 401 || refusal.status === 403) isStopped = true;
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
