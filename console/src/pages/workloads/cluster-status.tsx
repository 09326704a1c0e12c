import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { ask } from "../../log/client";
import type { Entry } from "../../log/entry";
import { plain } from "../../parts/plain";
import { linkTo, type Open, useWords } from "../../state";

/** Without a bound, the page would download the whole log of a cluster that has had no check. */
const SEARCHED_ENTRIES_MAX = 50_000;
const FAILED_ROLLOUTS = ["no-deployer", "missing-image", "missing-secret", "refused", "failed"];

/** The newest check of the workload in [from, to). */
async function findCheck(workload: string, from: number, to: number): Promise<Entry | undefined> {
  const index = await new Promise<number | undefined>((resolve, reject) => {
    const stop = new AbortController();
    const takeFirst = ({ found }: { found: number[] }): void => {
      if (found.length === 0) return;
      stop.abort();
      resolve(found[0]);
    };
    const filter = { kind: "workload.checked", party: "", flow: "", workload };
    ask("search", { filter, from, to }, takeFirst, stop.signal).then(() => resolve(undefined), reject);
  });
  const [line] = index === undefined ? [] : await ask("entries", { from: index, to: index + 1 });
  return line ? (JSON.parse(line) as Entry) : undefined;
}

function LastCheck({ workload, size }: { workload: string; size: number }): VNode {
  const { t: common, moment } = useWords();
  const t = common.workloads.cluster;
  const [{ searched, check }, setState] = useState<{ searched: number; check?: Entry | undefined }>({ searched: 0 });
  useEffect(() => {
    findCheck(workload, searched || Math.max(size - SEARCHED_ENTRIES_MAX, 0), size).then(
      (found) => setState((before) => (before.searched > size ? before : { searched: size, check: found ?? before.check })),
      () => undefined, // The page reports a damaged log elsewhere.
    );
  }, [size]);
  const link = <a href={linkTo("evidence", { kind: "workload.checked" })}>{t.allChecks}</a>;
  if (searched === 0) return <>…</>;
  if (!check)
    return size > SEARCHED_ENTRIES_MAX ? (
      <>
        {t.uncheckedLately} {link}
      </>
    ) : (
      <>{t.unchecked}</>
    );
  return (
    <>
      {check.result === "passed" ? <span class="good">{t.passed}</span> : <span class="refused">{t.failed}</span>}
      {check.findings?.map((finding, i) => (
        <p key={i} lang="en">
          <code>{plain(finding)}</code>
        </p>
      ))}
      <small>
        {moment(check.at)} · {link}
      </small>
      <small>{t.checkText}</small>
    </>
  );
}

/** `rollout` is the status word, if this party may see it. */
export function ClusterStatus({ log: { opened }, workload, rollout }: { log: Open; workload: string; rollout: string | undefined }): VNode {
  const { cluster: t, runsOn, runtimes } = useWords().t.workloads;
  return (
    <dl class="facts">
      <div>
        <dt>{runsOn}</dt>
        <dd>{runtimes.kubernetes}</dd>
      </div>
      <div>
        <dt>{t.rollout}</dt>
        {rollout ? (
          <dd class={rollout === "ready" ? "good" : FAILED_ROLLOUTS.includes(rollout) ? "refused" : ""}>
            {new Map(Object.entries(t.rollouts)).get(rollout)} (<code>{plain(rollout)}</code>)
          </dd>
        ) : (
          <dd class="soft">{t.rolloutPrivate}</dd>
        )}
      </div>
      <div>
        <dt>{t.check}</dt>
        <dd>
          <LastCheck key={opened.isAudited} workload={workload} size={opened.size} />
        </dd>
      </div>
    </dl>
  );
}
