import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { asJson } from "./changes";
import type { Cluster, JobRun } from "./cluster-statement";

/** The document of src/workload/manifests/release.h. */
interface Release {
  images?: Record<string, string>;
  services?: Record<string, string>;
  trustee_keys?: Record<string, string[]>;
  objects?: { kind: string; metadata: { name: string } }[];
}

function Jobs({ jobs }: { jobs: JobRun[] }): VNode {
  const t = useWords().t.workloads.cluster;
  return (
    <>
      <h2>{t.jobs}</h2>
      <dl class="facts">
        {jobs.map(({ job, phase, runs }, i) => (
          <div key={i}>
            <dt>{plain(`${job} (${phase})`)}</dt>
            <dd>{t.runs[runs]}</dd>
          </div>
        ))}
      </dl>
    </>
  );
}

/** The manifests and images of a cluster's release. */
export function ClusterRelease({ cluster }: { cluster: Cluster }): VNode {
  const t = useWords().t.workloads.cluster;
  const { isIntact, manifests, jobs = [], warnings = [], compared_with: since } = cluster;
  if (!isIntact)
    return (
      <p class="verdict bad" role="alert">
        {t.altered}
      </p>
    );
  if (manifests === undefined) return <p class="panel">{t.withheld}</p>;
  const { images = {}, services = {}, trustee_keys: provided = {}, objects = [] } = JSON.parse(manifests) as Release;
  return (
    <div class="manifests">
      {warnings.length > 0 && <h2>{t.warnings}</h2>}
      {warnings.map((warning) => (
        <p key={warning} class="panel" lang="en">
          {plain(warning)}
        </p>
      ))}
      {jobs.length > 0 && <Jobs jobs={jobs} />}
      <h2>{t.manifests}</h2>
      <p class="good">✓ {t.intact}</p>
      {since === undefined && <p>{t.first}</p>}
      {Object.entries(services).map(([port, service]) => (
        <p key={port}>{t.service(plain(port), plain(service))}</p>
      ))}
      {Object.entries(provided).map(([secret, keys]) => (
        <p key={secret}>{t.trusteeKeys(plain(secret), plain([keys].flat().join(", ")))}</p>
      ))}
      {objects.map((object, i) => (
        <details key={i}>
          <summary>{plain(`${object.kind}/${object.metadata.name}`)}</summary>
          <pre tabIndex={0}>{asJson(object)}</pre>
        </details>
      ))}
      <h2>{t.images}</h2>
      <p class="soft">{t.imagesText}</p>
      <dl class="facts">
        {Object.entries(images).map(([name, digest]) => (
          <div key={name}>
            <dt>{plain(name)}</dt>
            <dd>
              <code>{plain(digest)}</code>
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
