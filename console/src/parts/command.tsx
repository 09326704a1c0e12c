import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { useSession } from "../session/session";
import { useWords } from "../state";
import { plain } from "./plain";
import { withoutCommands } from "./server-text";

export function useIsTrustee(): boolean {
  const session = useSession();
  return "who" in session && session.who.roles.includes("trustee");
}

/** Makes a message of the server fit to show: only the trustee sees the commands in it. */
export function useServerText(): (message: string) => string {
  const isTrustee = useIsTrustee();
  return (message) => message.split("\n").map((line) => plain(isTrustee ? line : withoutCommands(line))).join("\n");
}

/** Refers to a page of the manual. The console does not serve the manual, so this is no link. */
export function Manual({ page }: { page: string }): VNode {
  return <>{useWords().t.manual(`docs/${page}.md`)}</>;
}

/** Within a paragraph: the command for the trustee, and the manual's page for other readers. */
export function HowTo({ line, page }: { line: string; page: string }): VNode {
  return useIsTrustee() ? <code>{plain(line)}</code> : <Manual page={page} />;
}

/** A command line to copy. Only the trustee sees it. */
export function Command({ line }: { line: string }): VNode | null {
  const { t } = useWords();
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => void navigator.clipboard.writeText(line).then(() => { setCopied(true); setTimeout(() => setCopied(false), 2000); });
  if (!useIsTrustee()) return null;
  return (
    <span class="command">
      <code>{plain(line)}</code>
      {isSecureContext && <button type="button" class="quiet" onClick={copy}>{isCopied ? t.copied : t.copy}<span class="hidden"> {plain(line)}</span></button>}
    </span>
  );
}
