// Records name people by subject id only. Names are read for each page, so no copy of them outlives a change or an erasure.

import { Invalid, NotFound, type QueryResult, Refused } from "holdfast";

import type { Flows } from "../../agreement.js";
import { hf } from "../../client.js";
import { linkTo, withLinks } from "../../files.js";
import { ifSearchable } from "./search.js";

const SUGGESTIONS = 8;

export interface Member {
  subject: string;
  handle: string;
  name: string;
  hasAvatar: boolean;
  avatarLink: string | undefined;
}

function memberOf(
  subject: string,
  { profile: { handle = "", name = handle, avatar } }: Flows["directory"],
  links?: QueryResult<unknown>["links"],
): Member {
  return { subject, handle, name, hasAvatar: avatar !== undefined, avatarLink: linkTo(avatar, links) };
}

export function isRestricted(error: unknown): boolean {
  return error instanceof Refused && error.code === "subject.restricted";
}

/** Throws `NotFound` for a person who is erased, and `Refused` for one who is restricted. */
export async function memberById(subject: string): Promise<Member> {
  return memberOf(subject, (await hf.get("directory", subject)).data);
}

/**
 * People who are erased or restricted are absent from the result.
 * @param viewer is read in the same batch, which then throws for them as `memberById` does
 */
export async function membersById(subjects: (string | undefined)[], viewer?: string): Promise<Map<string, Member>> {
  const members = new Map<string, Member>();
  const ids = new Set([viewer, ...subjects].filter((subject) => subject !== undefined));
  for await (const line of hf.batch("directory", ids, withLinks("profile.avatar"))) {
    if (!line.error) members.set(line.subject, memberOf(line.subject, line.data, line.links));
    else if (line.subject === viewer || !(line.error instanceof NotFound || isRestricted(line.error))) throw line.error;
  }
  return members;
}

/** Each typed word must begin a word of the name or the user name. */
export async function membersNamed(search: string): Promise<Member[]> {
  const found = await ifSearchable(hf.query("name-search", "profile.by-name", {}, { search, limit: SUGGESTIONS, ...withLinks("profile.avatar") }));
  return (found?.records ?? []).map(({ subject = "", data, links }) => memberOf(subject, { profile: data }, links));
}

export async function memberByHandle(handle: string): Promise<Member | undefined> {
  try {
    const { subject, data } = await hf.find("directory", { "profile.handle": handle });
    return subject === undefined ? undefined : memberOf(subject, data);
  } catch (error) {
    if (error instanceof NotFound || error instanceof Invalid) return undefined;
    throw error;
  }
}

export async function removeAvatar({ subject }: Member): Promise<void> {
  await hf.patch("profile", subject, { avatar: null }, { ifExists: true });
}

export async function isModerator({ subject }: Member): Promise<boolean> {
  return (await hf.get("account", subject)).data.profile.role === "moderator";
}
