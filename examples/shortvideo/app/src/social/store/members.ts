// Records name people by subject id only. Names are read for each page, so no copy of them outlives a change or an erasure.

import { Invalid, NotFound, Refused } from "holdfast";

import type { Flows } from "../../agreement.js";
import { hf } from "../../client.js";

export interface Member {
  subject: string;
  handle: string;
  name: string;
  hasAvatar: boolean;
}

function memberOf(subject: string, { profile: { handle = "", name = handle, avatar } }: Flows["directory"]): Member {
  return { subject, handle, name, hasAvatar: avatar !== undefined };
}

export function isRestricted(error: unknown): boolean {
  return error instanceof Refused && error.code === "subject.restricted";
}

/** Throws `NotFound` for a person who is erased, and `Refused` for one who is restricted. */
export async function memberById(subject: string): Promise<Member> {
  return memberOf(subject, (await hf.get("directory", subject)).data);
}

/** People who are erased or restricted are absent from the result. */
export async function membersById(subjects: (string | undefined)[]): Promise<Map<string, Member>> {
  const members = new Map<string, Member>();
  for await (const line of hf.batch("directory", new Set(subjects.filter((subject) => subject !== undefined)))) {
    if (!line.error) members.set(line.subject, memberOf(line.subject, line.data));
    else if (!(line.error instanceof NotFound || isRestricted(line.error))) throw line.error;
  }
  return members;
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
