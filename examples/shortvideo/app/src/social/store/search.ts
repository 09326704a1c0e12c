import { HoldfastError } from "holdfast";

/** Undefined if the typed text has no word to search for, or too many. Holdfast splits the words, so the app cannot check that beforehand. */
export async function ifSearchable<Found>(query: Promise<Found>): Promise<Found | undefined> {
  try {
    return await query;
  } catch (error) {
    if (error instanceof HoldfastError && ["query.search.short", "query.large"].includes(error.code)) return undefined;
    throw error;
  }
}
