import { createHash } from "node:crypto";

/** The same for both directions, so that one query returns a whole conversation. It is a hash, because it also serves as a record's key. */
export function conversationId(one: string, other: string): string {
  return createHash("sha256")
    .update(JSON.stringify([one, other].sort()))
    .digest("base64url");
}
