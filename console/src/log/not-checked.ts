export interface Gap {
  /** Slugs of the findings of `holdfast verify`. One that ends in `.*` stands for every slug that begins so. */
  slugs: readonly string[];
  /** True if the browser finds some causes of these findings. The sentence then names the causes that it does not find. */
  isPartial?: true;
}

/**
 * Everything that `holdfast verify` finds and the browser does not. The page shows one sentence a row under "Not checked here";
 * text/checker-en.ts has the sentences under the same keys. tests/console/verdicts.test.mjs fails if a row is missing or unnecessary.
 */
export const NOT_CHECKED = {
  limits: { slugs: ["limit.*", "rule.threshold", "release.devices"] },
  budgets: { slugs: ["aggregate.*"] },
  suspensions: { slugs: ["party.suspended", "flow.suspended", "module.suspended", "certificate.*"] },
  orders: { slugs: ["order.*", "agreement.suspend.*", "agreement.resume.*"] },
  emergencies: { slugs: ["flow.shut", "agreement.emergency.*", "agreement.review.*"] },
  tickets: { slugs: ["ticket.*"] },
  modules: { slugs: ["module.*", "agreement.module.*", "release.module", "product.stale"] },
  workloads: { slugs: ["workload.images", "workload.runtime", "workload.limit", "workload.returned", "workload.attempts"] },
  rehearsals: { slugs: ["workload.rehearsal"] },
  heldReleases: { slugs: ["workload.release"], isPartial: true },
  notices: { slugs: ["notice.*"] },
  uses: { slugs: ["choice.use.unknown"] },
  // The browser does not compile agreements. These slugs stand for every error of `holdfast agreement check` that the next row does not cover.
  language: { slugs: ["agreement.term.*", "agreement.category.*", "agreement.rules.*"] },
  channels: { slugs: ["agreement.prohibition.broken"], isPartial: true },
  encoding: { slugs: ["evidence.entry.malformed"], isPartial: true },
  views: { slugs: ["evidence.split-view"], isPartial: true },
} as const satisfies Record<string, Gap>;

export type GapName = keyof typeof NOT_CHECKED;
