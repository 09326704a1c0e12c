// What the console says of agreements: for each file its matrix, as one JSON line. matrix.mjs FILE...; run in the console's folder.
import { readFileSync } from "node:fs";

import { createServer } from "./vite.mjs";

/** The way of a cell, as `holdfast agreement show --md` names it. */
function wayOf({ flow, by, endpoint, signIn }) {
  if (signIn) return signIn === "mail" ? "carrying sign-in mail" : "signing in as the person with a mailed code";
  if (!endpoint) return flow + ({ emergency: ", only in an emergency", request: ", only by request" }[by] ?? "");
  if (endpoint.kind === "logs") return `the output of workload '${endpoint.workload}' under a ticket`;
  if (endpoint.kind === "staff") return `administering workload '${endpoint.workload}' under a ticket`;
  if (endpoint.kind === "origin") return `origin ${endpoint.address} of port '${endpoint.name}' of workload '${endpoint.workload}'`;
  return `${endpoint.kind} '${endpoint.name}'${endpoint.kind === "destination" ? ` (${endpoint.address})` : ""} of workload '${endpoint.workload}'`;
}

const server = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
try {
  const { readPlan } = await server.ssrLoadModule("/src/agreement/plan.ts");
  const { makeSheet } = await server.ssrLoadModule("/src/agreement/sheet.ts");
  const letters = { aggregate: "A", token: "T", generalised: "G", sealed: "S", asked: "R", clear: "C" };
  for (const file of process.argv.slice(2)) {
    const { columns, rows } = makeSheet(readPlan(readFileSync(file, "utf8")));
    console.log(JSON.stringify({
      columns: columns.map(({ name, countries }) => [name, countries.join(", ")]),
      rows: rows.map(({ category, cells }) => [category, ...cells.map((cell) => (cell ? [letters[cell.mark], wayOf(cell), cell.line] : null))]),
    }));
  }
} finally {
  await server.close();
}
