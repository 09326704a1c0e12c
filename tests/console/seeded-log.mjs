// A valid log of three weeks whose entries a seed chooses. Most lie near midnight, where time zones disagree about the day.
import { documentOf, makeKeys, PARTIES, sha256, signedLog } from "./long-log.mjs";

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** Europe's clocks change on 29 March. */
const FIRST = Date.parse("2026-03-16");
/** 18 and 19 March have no entry. */
const QUIET = [2, 3];

const GIVES = {
  support: { profile: { birthdate: "year", email: "token", language: "clear", zip: "first 3" } },
  account: { profile: { birthdate: "clear", email: "clear", language: "clear", name: "clear", zip: "clear" } },
};

export function seededLog(seed) {
  let drawn = 0;
  const below = (bound) => sha256(`${seed} ${drawn++}`).readUInt32BE() % bound;
  const pick = (all) => all[below(all.length)];
  const keys = makeKeys();
  const document = documentOf(keys, 1)
    .replace("    keep: 5y\n", "$&    find-by: {email: email}\n")
    .replace("  account:\n", "$&    finds: profile.email\n");
  const hash = sha256(document);
  const digest = hash.toString("base64url");
  const about = () => ({ digest, size: 50 + below(900), subject: sha256(`person ${below(20)}`).toString("base64url", 0, 16) });
  const released = (flow, to) => ({ kind: "released", party: to, to, flow, gives: GIVES[flow], records: 1, ...about() });
  const refused = (party, operation, flow, reason, count = 1 + below(4)) => ({ kind: "refused", party, operation, flow, reason, count });
  const events = [
    () => released("support", "bytedance"),
    () => released("account", "app-us"),
    () => refused("bytedance", "disclose", "account", "flow.party"),
    () => refused(pick(["bytedance", "app-us"]), "disclose", "", "flow.unknown"),
    () => refused("bytedance", pick(["export", "erase"]), "", "caller.serves"),
    () => refused(pick(["treasury", "subject", ""]), "audit", "", "caller.auditor"),
    () => refused("oracle", "condition-begun", "", "overdue-backup", 0),
    () => ({ kind: "lookup.missed", party: "app-us", flow: "account", lookup: ["profile.email"] }),
    () => ({ kind: "subject.exported", party: "app-us", ...about() }),
  ];
  const days = Array.from({ length: 21 }, (_, day) => day).filter((day) => !QUIET.includes(day));
  const times = Array.from({ length: 600 }, () => FIRST + pick(days) * DAY + pick([0, 1, 12, 22, 23]) * HOUR + pick([0, HOUR - 1, below(HOUR)]));
  const signers = PARTIES.map((name) => keys[name].text);
  const adopted = { kind: "agreement.adopted", party: "oracle", document: digest, name: "us-users", version: 1, signed_by: signers };
  const lines = [FIRST, ...times.sort((a, b) => a - b)].map((time, index) => {
    const entry = { agreement: 1, at: new Date(time).toISOString(), ...(index === 0 ? adopted : pick(events)()) };
    return JSON.stringify(Object.fromEntries(Object.entries(entry).sort(([a], [b]) => (a < b ? -1 : 1))));
  });
  const note = `${document}\n${PARTIES.map((name) => keys[name].line(document)).join("")}`;
  return { signers, files: signedLog(lines.length, (index) => lines[index], keys.log, { [`agreement/${hash.toString("hex")}`]: note }) };
}
