import { sha256 } from "@noble/hashes/sha2.js";

import { toHex, utf8 } from "../../log/bytes";
import { type Envelope, payloadText } from "../modules/envelope";
import type { Predicate } from "./compare-statements";
import type { Container } from "./container-settings";

export interface ShownPredicate extends Predicate {
  /** True if the statement names settings that this reader lacks. Its containers then have only names, images and volumes. */
  isOutline: boolean;
}

/** Reads the bytes that a party signs, and takes `document` only if they have its hash. */
export function readPredicate(envelope: Envelope, document = envelope.settings ?? ""): ShownPredicate {
  const { settings, ...predicate } = (JSON.parse(payloadText(envelope)) as { predicate: Predicate & { settings?: string } }).predicate;
  if (settings !== toHex(sha256(utf8.encode(document)))) return { ...predicate, isOutline: settings !== undefined };
  return { ...predicate, containers: (JSON.parse(document) as { containers: Container[] }).containers, isOutline: false };
}
