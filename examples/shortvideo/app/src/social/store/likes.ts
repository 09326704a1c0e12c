import { hf } from "../../client.js";
import type { Member } from "./members.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";

export interface Likes {
  count: number;
  includesViewer: boolean;
}

export async function likesOf(post: string, { subject }: Member): Promise<Likes> {
  const [all, own] = await Promise.all([
    hf.count("social", "post-likes.by-post", { post }),
    unlessAbsent(hf.getRecord("social", subject, "post-likes", post)),
  ]);
  return { count: all.data.count, includesViewer: own !== undefined };
}

/** The post's id is the key, so a person can like it only once. Holdfast refuses a like for a post that does not exist. */
export async function like({ subject }: Member, post: string): Promise<void> {
  await unlessPresent(hf.append("post-likes", subject, post, { at: new Date() }, { ifExists: true }));
}

export async function unlike({ subject }: Member, post: string): Promise<void> {
  await unlessAbsent(hf.remove("post-likes", subject, post));
}
