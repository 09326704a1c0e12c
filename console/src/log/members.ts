import type { Entry, Kind } from "./entry";
import { isWithheld, PRIVATE_MEMBERS } from "./private";

const COMMON = "agreement at kind party",
  SPLIT = "private? salt?";

/** The members of each kind beside the common ones (src/evidence/formats/entry.cc). A question mark follows an optional one. */
const MEMBERS: Record<Kind, string> = {
  "agreement.adopted": "document name rules? signed_by version",
  "server.started": "binary rules? software",
  deposited: `collection digest records subject? subjects ${SPLIT}`,
  released: `collection? devices? digest file? flow gives link? lookup? query? records reference? run? size subject ticket? to ${SPLIT}`,
  "lookup.missed": "flow lookup ticket?",
  "query.answered": "digest flow query result ticket?",
  "hold.placed": `collection records subject until ${SPLIT}`,
  "aggregate.released": "digest flow gives groups size spent? to",
  refused: "count flow operation reason",
  "subject.exported": `digest size subject ${SPLIT}`,
  "subject.restricted": `subject ${SPLIT}`,
  "subject.unrestricted": `subject ${SPLIT}`,
  "erasure.asked": `subject ${SPLIT}`,
  "erasure.done": `subject ${SPLIT}`,
  "subject.objected": `subject use ${SPLIT}`,
  "subject.consented": `subject use ${SPLIT}`,
  "choice.withdrawn": `subject use ${SPLIT}`,
  "retention.swept": "collection records subjects",
  "root-key.rotated": "from subjects to",
  "backup.taken": "size",
  "module.submitted": "hash module size statement version",
  "module.shown": "hash",
  "module.released": "hash module signed_by statement version",
  "module.withdrawn": "hash module",
  "module.log-read": "digest module size",
  "run.failed": `ending flow records run subject ${SPLIT}`,
  "job.started": "flow gives run",
  "job.finished": "digest product records size started subjects",
  "job.failed": "reason started",
  "job.cancelled": "started",
  "record.corrected": `collection digest subject ${SPLIT}`,
  "record.removed": `collection subject ${SPLIT}`,
  "subjects.listed": "collection digest size subjects",
  "session.opened": `how subject? until ${SPLIT}`,
  "order.given": "document order signed_by",
  "emergency.ended": "document flow",
  "ticket.asked": "flow minutes purpose subjects ticket?",
  "ticket.ended": "ticket",
  "notices.acknowledged": `notices through ${SPLIT}`,
  "workload.started": "hash images machine version workload",
  "workload.stopped": "instance workload",
  "workload.connected": `bytes destination instance to workload ${SPLIT}`,
  "workload.reserved": `bytes destination instance to workload ${SPLIT}`,
  "workload.traffic": `connections endpoint instance received returned sent workload ${SPLIT}`,
  "workload.blocked": `attempts counts instance workload ${SPLIT}`,
  "workload.log-read": `digest size workload ${SPLIT}`,
};

const SHAPES = new Map(
  Object.entries(MEMBERS).map(([kind, own]) => {
    const names = `${COMMON} ${own}`.split(" ");
    return [kind, { allowed: new Set(names.map((name) => name.replace("?", ""))), required: names.filter((name) => !name.endsWith("?")) }];
  }),
);

/** True if the entry has every member that its kind requires, and none that its kind lacks. The values are not examined. */
export function hasMembersOfKind(entry: Entry): boolean {
  const shape = SHAPES.get(entry.kind);
  return (
    shape !== undefined &&
    Object.keys(entry).every((name) => shape.allowed.has(name)) &&
    shape.required.every((name) => name in entry || (isWithheld(entry) && PRIVATE_MEMBERS.includes(name)))
  );
}
