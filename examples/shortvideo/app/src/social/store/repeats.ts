// Browsers send forms twice. These wrappers make the second write succeed without an effect.

import { Conflict, NotFound } from "holdfast";

/** Ignores that the key, or the value of a unique index, exists already. */
export async function unlessPresent(write: Promise<unknown>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!(error instanceof Conflict && ["vault.record.exists", "vault.find.taken"].includes(error.code))) throw error;
  }
}

/** Ignores that the record, or its subject, is gone already. */
export async function unlessAbsent<Result>(call: Promise<Result>): Promise<Result | undefined> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    return undefined;
  }
}
