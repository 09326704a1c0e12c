import type { ComponentType, FunctionComponent, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { send, UNREACHABLE } from "../session/api";
import { refusalOf } from "../session/session";
import { useWords } from "../state";
import { Busy } from "./states";

type Lazy<P> = FunctionComponent<P> & {
  /** Fetches it before it is shown. */
  prepare: () => void;
};

/** A server that responds has been upgraded, and has other files. */
const whyFailed = (): Promise<"newer" | "unreachable"> =>
  send("console-api/session").then(() => "newer", (error: unknown) => (refusalOf(error).code === UNREACHABLE ? UNREACHABLE : "newer"));

/** A component that is fetched when it is first shown. */
export function lazily<P extends object>(load: () => Promise<{ default: ComponentType<P> }>): Lazy<P> {
  let Loaded: ComponentType<P> | undefined;
  const fetchIt = async (): Promise<void> => void (Loaded ??= (await load()).default);
  function Lazily(properties: P): VNode {
    const { t } = useWords();
    const [state, setState] = useState<"loading" | "loaded" | "newer" | "unreachable">("loading");
    // What counts is what was drawn: a fetch that is under way may end before the effect runs.
    const isDrawn = Loaded !== undefined;
    useEffect(() => {
      if (!isDrawn) void fetchIt().then(() => "loaded" as const, whyFailed).then(setState);
    }, []);
    if (Loaded) return <Loaded {...properties} />;
    if (state === "loading" || state === "loaded") return <Busy text="…" />;
    const [title, text] = state === "newer" ? t.newer : t.refusals[UNREACHABLE]!;
    return (
      <section class="panel off" role="alert">
        <h2>{title}</h2>
        <p>{text}</p>
        <button type="button" onClick={() => location.reload()}>{t.load}</button>
      </section>
    );
  }
  return Object.assign(Lazily, { prepare: () => void fetchIt().catch(() => undefined) }); // told when it is shown
}
