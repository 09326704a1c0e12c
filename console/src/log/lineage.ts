// The keys that a log has had, and the gaps that its parties have declared. Both rest on the signed documents that its entries name.
import { type Gap, gapOfOrder } from "../agreement/gap";
import type { Plan } from "../agreement/plan";
import { logKeysOf, newGap } from "../agreement/succession";
import type { Adoption, Opened, Seen } from "./api";
import { hexOfHash, toBase64, toHex } from "./bytes";
import type { Entry } from "./entry";
import { type Note, originOf, type VerifierKey } from "./note";
import { judgeNextVersion, mayDeclareGap, signingParties } from "./quorum";
import type { Tree } from "./tiles";

/** The part of `Log` that is needed here. */
interface LogReader {
  key: VerifierKey;
  tree: Tree;
  adoptions(): Promise<Adoption[]>;
  entry(index: number): Promise<Entry | undefined>;
  note(document: string): Promise<Note>;
  order(hash: string): Promise<Note | undefined>;
  lineage(): Promise<string[]>;
}

/** The adoptions, oldest first, as far as each has the signatures that the previous one requires. */
async function signedAdoptions(log: LogReader): Promise<Adoption[]> {
  const out: Adoption[] = [];
  for (const next of (await log.adoptions()).reverse()) {
    const before = out.at(-1);
    const isSigned = before
      ? !judgeNextVersion(before, next, await signingParties(before.plan, await log.note(next.document), next.document))
      : next.index === 0;
    if (!isSigned) break;
    out.push(next);
  }
  return out;
}

/** The keys from which signed versions lead to the log's present key. */
export async function formerKeys(log: LogReader): Promise<string[]> {
  const keys = logKeysOf((await signedAdoptions(log)).map(({ plan }) => plan));
  return keys.pop() === log.key.text ? keys : [];
}

export const isGapAt = async ({ tree }: LogReader, index: number, { from, root }: Gap): Promise<boolean> =>
  index === from && toBase64(await tree.rootOf(index)) === root;

export const lineOfOrder = (order: Note | undefined, name: string): string => new RegExp(`^${name}: (.*)$`, "m").exec(order?.text ?? "")?.[1] ?? "";

/** True if the entry's order says what the entry says, and has the signatures that a gap or a rehearsal needs. */
export async function isSignedCustodyOrder(log: LogReader, entry: Entry, plan: Plan): Promise<boolean> {
  const hash = hexOfHash(entry.document);
  const order = await log.order(hash);
  if (!order || lineOfOrder(order, "order") !== entry.order || lineOfOrder(order, "agreement") !== plan.name) return false;
  return mayDeclareGap(plan, await signingParties(plan, order, `order/${hash}`));
}

/** The declared gap that has lost the newest entries of `seen`. A gap that the browser can have seen already explains no later loss. */
async function findGap(log: LogReader, { size, at, documents = [] }: Seen): Promise<Gap | undefined> {
  // The remembered root is lost, so only the first agreement shows that the same parties have signed.
  if (documents.length === 0) return undefined;
  const adoptions = await signedAdoptions(log);
  if (adoptions[0]?.document !== documents.at(-1)) return undefined;
  const hasLost = (gap: Gap | undefined): gap is Gap => gap !== undefined && gap.from < size && size <= gap.to;
  for (const [i, { plan, index, document }] of adoptions.slice(1).entries()) {
    const gap = newGap(adoptions[i]!.plan, plan);
    if (hasLost(gap) && !documents.includes(document) && (await isGapAt(log, index, gap))) return gap;
  }
  for (const path of (await log.lineage()).filter((one) => one.startsWith("order/"))) {
    const hash = path.slice("order/".length);
    const order = await log.order(hash);
    const gap = gapOfOrder(lineOfOrder(order, "order"));
    const isNew = Date.parse(lineOfOrder(order, "signed")) > Date.parse(at);
    if (!hasLost(gap) || !isNew) continue;
    const entry = await log.entry(gap.from);
    const plan = adoptions.findLast(({ index }) => index < gap.from)?.plan;
    if (!plan || entry?.kind !== "order.given" || hexOfHash(entry.document) !== hash) continue;
    if ((await isSignedCustodyOrder(log, entry, plan)) && (await isGapAt(log, gap.from, gap))) return gap;
  }
  return undefined;
}

/** The newest record of this log among `known`, under any of its keys. */
export async function findSeen(log: LogReader, known: Seen[]): Promise<Seen | undefined> {
  for (const seen of known.filter(({ key }) => originOf(key) === log.key.name)) {
    if (seen.key === log.key.text) return seen;
    const adoptions = await log.adoptions();
    if (adoptions.some(({ plan, document }) => plan.logKey === seen.key || seen.documents?.includes(document))) return seen;
  }
  return undefined;
}

export async function compareWithSeen(log: LogReader, seen: Seen): Promise<Pick<Opened, "consistent" | "trouble" | "lost">> {
  // An empty log has no agreement whose parties could sign for another key.
  const isKnownKey = seen.key === log.key.text || (seen.size > 0 && (await formerKeys(log)).includes(seen.key));
  if (!isKnownKey) return { consistent: false, trouble: { code: "key", where: seen.key } };
  if (seen.size <= log.tree.size && toHex(await log.tree.rootOf(seen.size)) === seen.root) return { consistent: true };
  const lost = await findGap(log, seen);
  return lost ? { consistent: false, lost } : { consistent: false, trouble: { code: "rewound", where: String(seen.size) } };
}
