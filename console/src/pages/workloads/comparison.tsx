import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { callJson, useCall } from "../../session/session";
import { useWords } from "../../state";
import { type ChangedImage, ImageChanges } from "./image-changes";

const REFRESH_MS = 3000;

interface Compared {
  /** Why there is no comparison. */
  missing: string;
  compared_with: number;
  images: ChangedImage[];
  reads?: { party: string; ticket: number | null; last: string; files: string[] }[];
}

/** Nothing for a party that may not see it, because the server would log a refusal, and before a workload has run. */
async function fetchComparison(name: string, hash: string): Promise<Compared | undefined> {
  const { workloads } = await callJson<{ workloads: { workload: string; sees_comparisons: boolean; serving?: unknown }[] }>("v1/workloads");
  const listed = workloads.find(({ workload }) => workload === name);
  return listed?.sees_comparisons && listed.serving ? callJson(`v1/workloads/${encodeURIComponent(name)}/comparisons/${hash}`) : undefined;
}

/** What the release `hash` changes in its images, and who has read its files. */
export function Comparison({ name, hash, isSubmitted }: { name: string; hash: string; isSubmitted: boolean }): VNode | null {
  const { t: all, number, moment } = useWords();
  const t = all.workloads.comparison;
  const { value, refusal, again } = useCall(() => fetchComparison(name, hash), [name, hash]);
  useEffect(() => {
    const timer = isSubmitted && value?.missing ? setTimeout(again, REFRESH_MS) : undefined;
    return () => clearTimeout(timer);
  }, [value]);
  if (refusal) return <RefusalPanel refusal={refusal} again={again} />;
  if (!value) return null;
  const { missing, compared_with: since, images, reads = [] } = value;
  return (
    <>
      {missing && isSubmitted && (
        <p class="refused">
          {t.missing} <span lang="en">{plain(missing)}</span>
        </p>
      )}
      {images.length > 0 && (
        <>
          <h2>{t.title}</h2>
          <p class="soft">{t.text(since)}</p>
          {images.map((image) => (
            <ImageChanges key={image.containers[0]} image={image} />
          ))}
        </>
      )}
      {reads.length > 0 && <h2>{t.reads}</h2>}
      {reads.map(({ party, ticket, last, files }) => (
        <details key={`${party} ${ticket}`}>
          <summary>{t.readBy(plain(party), number(files.length), moment(last))}</summary>
          {files.map((file) => (
            <div key={file}>
              <code>{plain(file)}</code>
            </div>
          ))}
        </details>
      ))}
    </>
  );
}
