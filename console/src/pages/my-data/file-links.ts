import { useState } from "preact/hooks";

import type { Refusal } from "../../session/api";
import { callJson, refusalOf } from "../../session/session";

export interface OwnLink {
  /** Asks for a new link, and passes its address to `then`. */
  request: (then: (address: string) => unknown) => void;
  isBusy: boolean;
  refusal: Refusal | undefined;
}

/**
 * Links to one of the person's files, or to their archive if `fileId` is absent. A link is logged and counts against the
 * person's hourly limits, so callers request one only on a click.
 */
export function useOwnLink(subject: string, fileId?: string): OwnLink {
  const [state, setState] = useState<{ isBusy: boolean; refusal?: Refusal }>({ isBusy: false });
  const target = fileId === undefined ? "export" : `files/${encodeURIComponent(fileId)}`;
  const request = (then: (address: string) => unknown): void => {
    if (state.isBusy) return;
    setState({ isBusy: true });
    callJson<{ path: string }>(`v1/subjects/${encodeURIComponent(subject)}/${target}/link`, { method: "POST" })
      .then(({ path }) => then(`.${path}`)) // The page's policy allows only its own origin, which `url` need not have.
      .then(
        () => setState({ isBusy: false }),
        (error: unknown) => setState({ isBusy: false, refusal: refusalOf(error) }),
      );
  };
  return { request, isBusy: state.isBusy, refusal: state.refusal };
}
