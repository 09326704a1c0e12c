import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { type Envelope, payloadText } from "../modules/envelope";

type Volume = { name: string } & Record<string, unknown>;

/** The commands run in the workload, so a signer sees each setting as the statement has it. */
export function Volumes({ envelope }: { envelope: Envelope }): VNode | null {
  const t = useWords().t.custody.snapshots;
  const { volumes } = (JSON.parse(payloadText(envelope)) as { predicate: { volumes?: Volume[] } }).predicate;
  if (!volumes) return null;
  const linesOf = (settings: object): string[] =>
    Object.entries(settings)
      .filter(([, value]) => String(value) !== "")
      .map(([setting, value]) => `${setting}: ${JSON.stringify(value)}`);
  return (
    <>
      <h2>{t.volumes}</h2>
      <dl class="facts">
        {volumes.map(({ name, ...settings }) => (
          <div key={name}>
            <dt>{plain(name)}</dt>
            <dd>
              {linesOf(settings).map((line) => (
                <div key={line}>
                  <code>{plain(line)}</code>
                </div>
              ))}
            </dd>
          </div>
        ))}
      </dl>
    </>
  );
}
