import { randomUUID } from "node:crypto";

import { hf } from "../../client.js";
import { HttpError } from "../../server.js";
import type { Member } from "./members.js";
import { PAGE_SIZE, type Page, withMembers } from "./paging.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";

/** The most authors that one query can merge into a timeline. */
const FOLLOWING_MAX = 1000;

export interface FollowCounts {
  followers: number;
  following: number;
}

async function followingCount({ subject }: Member): Promise<number> {
  return (await hf.count("social", "follows.following", { subject })).data.count;
}

/** A count of 10,000 or more can be up to 60 seconds old. */
export async function followCounts(member: Member): Promise<FollowCounts> {
  const [followers, following] = await Promise.all([hf.count("social", "follows.followers", { followed: member.subject }), followingCount(member)]);
  return { followers: followers.data.count, following };
}

export async function followersOf({ subject }: Member, cursor?: string): Promise<Page<Member>> {
  return withMembers(
    await hf.query("social", "follows.followers", { followed: subject }, { limit: PAGE_SIZE, cursor }),
    (record) => record.subject,
    (_, member) => member,
  );
}

export async function followedBy({ subject }: Member, cursor?: string): Promise<Page<Member>> {
  return withMembers(
    await hf.query("social", "follows.following", { subject }, { limit: PAGE_SIZE, cursor }),
    ({ data }) => data.followed,
    (_, member) => member,
  );
}

/** These are one person's own records, so they need no index. */
export async function followedIds(subject: string): Promise<string[]> {
  const ids = [];
  for await (const { data } of hf.records("social", subject, "follows", { newest: FOLLOWING_MAX, pageSize: FOLLOWING_MAX })) {
    ids.push(...data.records.flatMap(({ fields }) => fields.followed ?? []));
  }
  return ids;
}

async function followKey(follower: Member, followed: Member): Promise<string | undefined> {
  return (await hf.query("social", "follows.pair", { subject: follower.subject, followed: followed.subject })).records[0]?.key;
}

export async function isFollowing(follower: Member, followed: Member): Promise<boolean> {
  return (await followKey(follower, followed)) !== undefined;
}

/** The unique index `pair` refuses a second follow, also when two requests race. */
export async function follow(follower: Member, followed: Member): Promise<void> {
  if ((await followingCount(follower)) >= FOLLOWING_MAX) throw new HttpError(409, `You can follow at most ${FOLLOWING_MAX} people.`);
  await unlessPresent(hf.append("follows", follower.subject, randomUUID(), { followed: followed.subject }, { ifExists: true }));
}

export async function unfollow(follower: Member, followed: Member): Promise<void> {
  const key = await followKey(follower, followed);
  if (key !== undefined) await unlessAbsent(hf.remove("follows", follower.subject, key));
}
