import { useEffect, useState } from "preact/hooks";

import type { Refusal } from "../../session/api";
import { call, refusalOf, type Who } from "../../session/session";
import { type Choice, type Held, readHeld } from "./held";

/** A person's export in its brief form, which omits the older items of very long lists. */
export interface Copy {
  held: Held;
  at: number;
}

export interface Source {
  copy?: Copy | undefined;
  /** Of the last fetch. */
  refusal?: Refusal;
  /** Fetches the export again. `saved` is a change that the server has confirmed, and is shown even if that fails. */
  refresh: (saved?: Partial<Held>) => void;
}

/** Each look is an entry in the evidence, so going to another page and back asks no second time. */
let last: { session?: string; copy?: Copy } = {};

export function useCopy({ subject, until }: Who): Source {
  const session = `${subject} ${until}`;
  const [state, setState] = useState<Pick<Source, "copy" | "refusal">>({ copy: last.session === session ? last.copy : undefined });
  const load = (): void => {
    const fetched = call(`v1/subjects/${encodeURIComponent(subject)}/export`, { headers: { "Holdfast-Export": "brief" } }).then(async (response) => ({
      held: readHeld(await response.text()),
      at: Date.now(),
    }));
    const own: typeof last = (last = { session });
    fetched.then(
      (copy) => own === last && setState({ copy: (own.copy = copy) }),
      (error: unknown) => own === last && setState(({ copy }) => ({ copy, refusal: refusalOf(error) })),
    );
  };
  useEffect(() => void ((last.session !== session || !last.copy) && load()), [session]);
  return {
    ...state,
    refresh: (saved) => {
      setState(({ copy }) => ({ copy: copy && saved ? { ...copy, held: { ...copy.held, ...saved } } : copy }));
      load();
    },
  };
}

/** The choices after one is made or, without `choice`, withdrawn. An objection, and the withdrawal of a consent, cancel those for narrower uses. */
export function withChoice(choices: Choice[], use: string, choice?: Choice["choice"]): Choice[] {
  const withdrawsConsent = !choice && choices.some((one) => one.use === use && one.choice === "consented");
  const isCancelled = (one: Choice): boolean => choice === "objected" || (withdrawsConsent && one.choice === "consented");
  const kept = choices.filter((one) => one.use !== use && !(one.use.startsWith(`${use}.`) && isCancelled(one)));
  return choice ? [...kept, { use, choice, since: new Date().toISOString() }] : kept;
}
