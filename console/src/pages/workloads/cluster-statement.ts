import { sha256 } from "@noble/hashes/sha2.js";

import { fromHex, toHex, utf8 } from "../../log/bytes";
import { type Envelope, payloadText } from "../modules/envelope";

export interface Change {
  /** "Deployment/web", "image/NAME" or "port/NAME". */
  object: string;
  change: "added" | "removed" | "changed";
  field?: string;
  before?: unknown;
  after?: unknown;
}

export interface JobRun {
  job: string;
  phase: string;
  runs: "yes" | "if-unfinished" | "if-installing" | "if-upgrading" | "no";
}

/** What `GET /v1/modules/{hash}` adds for a party that may read a cluster's manifests. */
export interface Manifests {
  manifests?: string;
  changes?: Change[];
  jobs?: JobRun[];
  compared_with?: number;
  warnings?: string[];
}

export interface Cluster extends Manifests {
  /** False if the release's hash or the manifests are not those that the statement commits to. */
  isIntact: boolean;
}

interface Statement {
  predicateType: string;
  subject: [{ name: string; digest: { sha256: string } }];
  predicate: { manifests: string; images: string[] };
}

/** As kOwnImage, which stands for the trustee's program. */
const OWN_IMAGE = toHex(utf8.encode("holdfast")).padEnd(64, "0");

/** As WorkloadSpec::hash. A name has fewer than 128 bytes, so its length takes one. */
function hashOf(name: string, { manifests, images }: Statement["predicate"]): string {
  const digests = fromHex(manifests + images.map((image) => (image === "holdfast" ? OWN_IMAGE : image.replace("sha256:", ""))).join("")) ?? [];
  return toHex(sha256(Uint8Array.of(...utf8.encode("holdfast kubernetes workload 1\n"), name.length, ...utf8.encode(name), ...digests)));
}

/** Checks the server's description against the bytes that a party signs. Nothing if the statement is not about a cluster. */
export function readCluster(envelope: Envelope, shown: Manifests & { module: string; hash: string }): Cluster | undefined {
  const {
    predicateType,
    subject: [subject],
    predicate,
  } = JSON.parse(payloadText(envelope)) as Statement;
  if (predicateType !== "urn:holdfast:kubernetes-workload:1" && predicateType !== "urn:holdfast:kubernetes-workload:2") return undefined;
  const isSameRelease = subject.name === shown.module && subject.digest.sha256 === shown.hash && hashOf(shown.module, predicate) === shown.hash;
  const hasSameManifests = shown.manifests === undefined || toHex(sha256(utf8.encode(shown.manifests))) === predicate.manifests;
  return { ...shown, isIntact: isSameRelease && hasSameManifests };
}
