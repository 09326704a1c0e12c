// Prints what the console says of each log in ABROAD_CASES, for test_abroad.py. Run in the console's folder.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { createServer } from "./vite.mjs";

const vite = await createServer({
  server: { middlewareMode: true, ws: false, watch: null },
  appType: "custom",
  logLevel: "error",
  optimizeDeps: { noDiscovery: true },
});
const { Log } = await vite.ssrLoadModule("/src/log/log.ts");
const { makeReport } = await vite.ssrLoadModule("/src/log/report.ts");
const { judgeAbroad } = await vite.ssrLoadModule("/src/pages/my-data/abroad.ts");
const { findUncounted } = await vite.ssrLoadModule("/src/pages/report/uncounted.ts");

const filesIn = (folder, prefix = "") =>
  readdirSync(join(folder, prefix), { withFileTypes: true }).flatMap((file) =>
    file.isDirectory()
      ? filesIn(folder, `${prefix}${file.name}/`)
      : [[prefix + file.name, new Blob([readFileSync(join(folder, prefix, file.name))])]],
  );

const out = [];
for (const { folder, from = "2026-01-01", to = "2026-12-31" } of JSON.parse(process.env.ABROAD_CASES)) {
  const [since, until] = [Date.parse(from), Date.parse(to) + 86_400_000];
  const { log } = await Log.open({ files: new Map(filesIn(folder)) });
  const made = await makeReport(log, since, until, async () => undefined);
  const adoptions = (await log.adoptions()).filter(({ at }) => Date.parse(at) < until);
  const plans = adoptions.slice(0, adoptions.filter(({ at }) => Date.parse(at) >= since).length + 1).map(({ plan }) => plan);
  const saved = JSON.parse(/id="analyses">(.*?)<\/script>/.exec(readFileSync(join(folder, "../saved.html"), "utf8"))[1]);
  const analyses = plans.map((_, i) => saved[adoptions[i].document]);
  const { ways } = findUncounted(made, plans, analyses);
  // A person's export lists the same standing channels.
  const channels = ways.map(({ party, countries }) => ({ channel: "workload-staff", to: party, countries }));
  const abroad = judgeAbroad({ recipients: [], channels, "staff-access": made.staffAccess }, plans, analyses);
  const reasons = [
    abroad.administrators && (abroad.administrators.lastDay ? "former administrators" : "administrators"),
    abroad.hasOpenPort && "pages",
    abroad.hasLinkingPort && "links",
    ...ways.map(({ way }) => way),
    abroad.ways.some(({ way }) => way === "staff") && "ticket",
    abroad.hasUnticketed && "unticketed",
  ];
  out.push({ reasons: reasons.filter(Boolean), verdict: abroad.verdict, told: made.told });
}
console.log(JSON.stringify(out));
await vite.close();
