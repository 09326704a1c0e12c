import type { VNode } from "preact";

import { changesLogKey, isSuccession, trusteeOf } from "../../agreement/succession";
import type { Adoption } from "../../log/api";
import { hexOfHash } from "../../log/bytes";
import { ask } from "../../log/client";
import type { Entry } from "../../log/entry";
import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { linkTo, useAnswer, useWords } from "../../state";

export function useEntry(index: number): Entry | undefined {
  const { value } = useAnswer(async () => (index < 0 ? [] : ask("entries", { from: index, to: index + 1 })), [index]);
  return value?.[0] ? (JSON.parse(value[0]) as Entry) : undefined;
}

/** One trustee's time. `newKeys` are the versions that changed the log's key in it. */
interface Tenure {
  start: Adoption;
  newKeys: Adoption[];
}

function tenuresOf(adoptions: Adoption[]): Tenure[] {
  const out: Tenure[] = [];
  adoptions.toReversed().forEach((next, i, all) => {
    const before = all[i - 1]?.plan;
    if (!before || isSuccession(before, next.plan) || trusteeOf(before).name !== trusteeOf(next.plan).name) out.push({ start: next, newKeys: [] });
    else if (changesLogKey(before, next.plan)) out.at(-1)!.newKeys.push(next);
  });
  return out;
}

function Trustee({ tenure: { start, newKeys }, until }: { tenure: Tenure; until: string | undefined }): VNode {
  const { t, countries, moment } = useWords();
  const trustee = trusteeOf(start.plan);
  const previous = useEntry(start.index - 1);
  const isHandover = previous?.kind === "handover.stopped" && hexOfHash(previous.document) === start.document;
  return (
    <li class={until ? "former" : "present"}>
      <p class="kicker">{until ? t.custody.former : t.custody.present}</p>
      <p>
        <b>{plain(trustee.name)}</b> <span class="soft">{countries(trustee.countries)}</span>
      </p>
      <Identity legalName={trustee.legalName} />
      <p class="small">{until ? t.custody.between(moment(start.at), moment(until)) : t.custody.since(moment(start.at))}</p>
      {previous && (
        <p class="small">
          {isHandover ? t.custody.byHandover : t.custody.withoutHandover}{" "}
          <a href={linkTo("agreement", { version: start.version, since: start.version - 1 })}>{t.custody.seeVersion}</a>
        </p>
      )}
      {newKeys.map(({ index, at }) => (
        <p key={index} class="small">
          {t.custody.newKey(moment(at))}
        </p>
      ))}
    </li>
  );
}

export interface Handover {
  to: string;
  url: string;
  stopped: boolean;
}

/** The trustees in their order. It is not to scale, because one may have served for years and the next for an hour. */
export function Timeline({ adoptions, handover }: { adoptions: Adoption[]; handover: Handover | undefined }): VNode {
  const t = useWords().t.custody;
  const tenures = tenuresOf(adoptions);
  return (
    <div class="panel">
      <ol class="timeline" aria-label={t.trustees}>
        {tenures.map((tenure, i) => (
          <Trustee key={i} tenure={tenure} until={tenures[i + 1]?.start.at} />
        ))}
        {handover && (
          <li class="coming">
            <p class="kicker">{t.coming}</p>
            <p>
              <b>{plain(handover.to)}</b>
            </p>
            <p class="small">
              {handover.stopped ? t.stopped : t.copying} {t.address} <code>{plain(handover.url)}</code>
            </p>
          </li>
        )}
      </ol>
      {tenures.length > 1 && <p class="soft small">{t.keptCopy}</p>}
    </div>
  );
}
