import { render, type VNode } from "preact";

import { App } from "./app";
import { FindingsWatch } from "./pages/findings/watch";
import { Front } from "./pages/front";
import { HowTo } from "./parts/command";
import { lazily } from "./parts/lazily";
import { plain } from "./parts/plain";
import { Account, EndedSession } from "./session/account";
import { followSession } from "./session/session";
import { followLog, prepareWords, refresh, useLog, useRoute, useWords } from "./state";

/** What everybody can open next: it is fetched as soon as the first page stands there. */
const next = {
  border: lazily(async () => ({ default: (await import("./pages/border")).Border })),
  agreement: lazily(async () => ({ default: (await import("./pages/agreement")).Agreement })),
  evidence: lazily(async () => ({ default: (await import("./pages/evidence")).Evidence })),
};
/** The rest comes when it is opened. */
const pages = {
  front: Front, ...next,
  findings: lazily(() => import("./pages/findings/findings")),
  report: lazily(() => import("./pages/report/report")),
  proposals: lazily(() => import("./pages/proposals/proposals")),
  modules: lazily(() => import("./pages/modules/modules")),
  workloads: lazily(() => import("./pages/workloads/workloads")),
  health: lazily(() => import("./pages/health/health")),
  staff: lazily(() => import("./pages/staff/staff")),
  "my-data": lazily(() => import("./pages/my-data/my-data")),
  "sign-in": lazily(() => import("./session/sign-in-page")),
};
const NEXT_MS = 1500;

function Foot(): VNode {
  const { t } = useWords();
  const log = useLog(), { page } = useRoute();
  const trustee = log.phase === "open" ? log.adoptions[0]?.plan.parties.find(({ role }) => role === "trustee") : undefined;
  if (page === "my-data") return <>{t.footer(plain(trustee?.legalName || (trustee?.name ?? "")))}</>;
  return <>{t.footer(plain(trustee?.name ?? ""))} <HowTo page="oversee/verify" line={`holdfast verify ${new URL("./log", document.baseURI).href} --party KEY …`} /></>;
}

void refresh();
render(<App pages={pages} corner={<><Account /><FindingsWatch /></>} notice={<EndedSession />} foot={<Foot />} />, document.getElementById("app")!);
followLog();
followSession();
setTimeout(prepareWords);
setTimeout(() => Object.values(next).forEach((page) => page.prepare()), NEXT_MS);
