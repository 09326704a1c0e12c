import { Fragment, type VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Checked } from "./draft";

/** The short sections with the greatest consequences come first. */
const SECTIONS = ["waivers", "destroyed", "abroad", "stored", "recipients"] as const;

/** What a signer agrees to with the whole version. */
export function Preview({ sections }: { sections: Checked["preview"] }): VNode | null {
  const { preview: t, inEnglish } = useWords().t;
  if (!sections) return null;
  return (
    <section aria-labelledby="preview">
      <h2 id="preview">{t.title}</h2>
      {inEnglish && <p class="soft small">{inEnglish}</p>}
      {SECTIONS.map((kind) => (
        <Fragment key={kind}>
          <h3>{t[kind]}</h3>
          {sections[kind].length === 0 ? (
            <p>{t.nothing}</p>
          ) : (
            <ul class="rules" lang="en">
              {sections[kind].map((line, i) => (
                <li key={i}>{plain(line)}</li>
              ))}
            </ul>
          )}
        </Fragment>
      ))}
    </section>
  );
}
