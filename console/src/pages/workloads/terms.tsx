import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { type Mark, MARKS } from "../../agreement/sheet";
import { hasExternalLinks, hasStaffPort, hasUncountedAdministrators, isForSubjects, staffPartiesOf, type Workload } from "../../agreement/workloads";
import { Claim, WithAnalyses } from "../../parts/analysis";
import { MarkSign } from "../../parts/marks";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Standing } from "../orders/order";
import { Endpoints } from "./endpoints";

function CodeTerms({ workload: { code } }: { workload: Workload }): VNode {
  const { t: all, duration, list } = useWords();
  const t = all.workloads.code;
  return (
    <div>
      <dt>{t.name}</dt>
      <dd>
        {code && `${t.who(list(code.readers.map(plain)), plain(code.request.approver), duration(code.request.minutes * 60))} `}
        {t.others}
      </dd>
    </div>
  );
}

function StaffTerms({ workload }: { workload: Workload }): VNode | null {
  const { t: all, duration, list } = useWords();
  const t = all.admins.terms;
  const { staff } = workload;
  if (!staff && !hasUncountedAdministrators(workload)) return null;
  return (
    <div>
      <dt>{t.title}</dt>
      {staff ? (
        <dd>
          {t.who(list(staffPartiesOf(workload).map(plain)), plain(staff.request.approver), duration(staff.request.minutes * 60))}
          <small>{staff.hasRights ? t.mirror(duration(staff.confirmSeconds)) : t.noRights}</small>
          {staff.except.length > 0 && <small>{t.except(list(staff.except.map(plain)))}</small>}
        </dd>
      ) : (
        <dd class="refused">{t.missing}</dd>
      )}
    </div>
  );
}

function Holdings({ held }: { held: Record<string, Mark> }): VNode {
  const { t, terms } = useWords();
  const categories = Object.keys(held);
  return (
    <>
      {MARKS.toReversed()
        .filter((mark) => Object.values(held).includes(mark))
        .map((mark) => (
          <p key={mark}>
            <MarkSign mark={mark} /> <b>{t.marks[mark]![0]}</b> · {terms(categories.filter((category) => held[category] === mark))}
          </p>
        ))}
      {categories.length === 0 ? t.none : <small>{t.workloads.holdsText}</small>}
      <Claim />
    </>
  );
}

/** What the agreement lets one workload hold and reach. */
export function Terms({ plan, workload, standing }: { plan: Plan; workload: Workload; standing?: Standing[] | undefined }): VNode {
  const {
    t: { workloads: t, none, custody },
    duration,
    terms,
  } = useWords();
  const { snapshots } = workload;
  return (
    <>
      <dl class="facts">
        <div>
          <dt>{t.runsAs}</dt>
          <dd>{plain(workload.party)}</dd>
        </div>
        <div>
          <dt>{t.runsOn}</dt>
          <dd>{t.runtimes[workload.isKubernetes ? "kubernetes" : "runc"]}</dd>
        </div>
        {workload.hasReleaseStatus && !workload.isKubernetes && (
          <div>
            <dt>{t.releaseStatus.title}</dt>
            <dd>{t.releaseStatus.granted}</dd>
          </div>
        )}
        <div>
          <dt>{t.collects}</dt>
          <dd>
            {terms(workload.collects) || none}
            <small>{workload.isCollectionDeclared ? t.collectsDeclared : t.collectsAssumed}</small>
          </dd>
        </div>
        <div>
          <dt>{t.holds}</dt>
          <dd>
            <WithAnalyses plans={[plan]}>{([analysis]) => <Holdings held={analysis!.workloads[workload.name] ?? {}} />}</WithAnalyses>
          </dd>
        </div>
        <StaffTerms workload={workload} />
        <CodeTerms workload={workload} />
        <div>
          <dt>{custody.snapshots.title}</dt>
          <dd>
            {snapshots ? custody.snapshots.terms(duration(snapshots.everyHours * 3600), duration(snapshots.keepHours * 3600)) : custody.snapshots.off}
            {snapshots?.keepsLast && ` ${custody.snapshots.last}`}
            {snapshots &&
              ` ${snapshots.testEveryHours ? custody.snapshots.tested(duration(snapshots.testEveryHours * 3600)) : custody.snapshots.onRequest}`}
            {snapshots && <small>{custody.snapshots.readers}</small>}
          </dd>
        </div>
      </dl>
      <Endpoints plan={plan} only={workload.name} standing={standing} />
    </>
  );
}

/** Says which assurances Holdfast enforces, which rest on a party's word, and what confinement does not cover. */
export function Assurances({ workloads }: { workloads: Workload[] }): VNode {
  const {
    workloads: { rests: t, browser },
    admins: { rests: admins },
  } = useWords().t;
  const hasStaff = workloads.some(({ staff }) => staff);
  const hasRights = workloads.some(({ staff }) => staff?.hasRights);
  const endpoints = workloads.flatMap((one) => one.endpoints);
  const hasCluster = workloads.some(({ isKubernetes }) => isKubernetes);
  const borders = endpoints.filter(({ kind }) => kind === "port").map(({ https }) => https?.isReportOnly === false);
  const hasBorder = borders.includes(true);
  const hasLinks = workloads.some(hasExternalLinks);
  const words = [
    t.trustee,
    hasCluster && t.cluster,
    endpoints.some(({ kind }) => kind === "destination" || kind === "origin") && t.host,
    hasBorder && browser.dns,
    endpoints.some(({ https }) => https?.appRedirects.length) && browser.appsWord,
    endpoints.some(({ kind, party }) => kind === "port" && party) && t.partyPort,
    endpoints.some(isForSubjects) && t.subjectsPort,
    workloads.some(({ isCollectionDeclared }) => isCollectionDeclared) && t.collects,
    workloads.some(({ request }) => request) && t.engineer,
    hasStaff && admins.keyboard,
    hasRights && admins.roles,
    workloads.some(({ staff }) => staff?.hasRights === false) && admins.noRights,
  ].filter(Boolean);
  const groups = [
    [
      t.enforced,
      [
        ...t.enforcedItems,
        ...(hasBorder ? [hasLinks ? browser.enforcedWithLinks : browser.enforced] : []),
        ...(hasRights ? [admins.rights] : []),
        ...(workloads.some(hasStaffPort) ? [admins.port] : []),
      ],
    ],
    [t.word, words],
    [
      t.open,
      [
        ...t.openItems,
        ...(workloads.some(hasUncountedAdministrators) ? [admins.uncounted] : []),
        ...(hasStaff ? [admins.open] : []),
        ...(hasCluster ? t.openInCluster : []),
        ...(hasLinks ? [browser.linksOpen] : []),
        ...(hasBorder ? [browser.gaps, browser.otherSites] : []),
        ...(borders.includes(false) ? [browser.none] : []),
      ],
    ],
  ] as const;
  return (
    <ul class="cards assurances" aria-label={t.title}>
      {groups.map(([title, items]) => (
        <li key={title} class="card">
          <h3>{title}</h3>
          <ul>
            {items.map((item, i) => (
              <li key={i}>{item}</li>
            ))}
          </ul>
        </li>
      ))}
    </ul>
  );
}

/** The workloads' part of the Agreement page. */
export function AgreedWorkloads({ plan, standing }: { plan: Plan; standing: Standing[] | undefined }): VNode | null {
  const t = useWords().t.workloads;
  if (plan.workloads.length === 0) return null;
  return (
    <>
      <h2>{t.title}</h2>
      <p class="soft">{t.lead}</p>
      {plan.workloads.map((workload) => (
        <section key={workload.name}>
          <h3>{plain(workload.name)}</h3>
          <Terms plan={plan} workload={workload} standing={standing} />
        </section>
      ))}
      <Assurances workloads={plan.workloads} />
    </>
  );
}
