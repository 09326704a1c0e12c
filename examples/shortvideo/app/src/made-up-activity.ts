// Posts, comments, likes, follows, messages and reports of the made-up people, so that the demo has something to show.

import type { Row } from "holdfast";

import type { Collections } from "./agreement.js";
import { clipOf } from "./clips.js";
import { PEOPLE_COUNT, SECOND_MEMBER } from "./made-up.js";
import { conversationId } from "./social/conversation-id.js";
import { tagsIn } from "./social/text.js";

const [MIRA, BEN] = ["p-0", "p-1"];
export const AUTHORS = 16;
const POSTS = 48;
const SPAM = { id: "post-spam", video: "v000007", caption: "Get 10,000 followers overnight! Message me for the price. #night" };

/** The posts with an uploaded video, by number, and the ffmpeg source that draws each. Post 2 is Mira's and post 9 is Ben's. */
export const VIDEO_POSTS = new Map([
  [
    0,
    {
      caption: "The game of life, in the colours of our kitchen. #slow",
      source: "life=s=45x60:r=12:mold=24:seed=7:ratio=0.3:life_color=#ffd166:death_color=#ff4d6d:mold_color=#14213d,scale=270:360:flags=neighbor",
    },
  ],
  [
    2,
    {
      caption: "Sunset through the bathroom window. #sky",
      source: "gradients=s=90x120:r=12:n=4:c0=#14213d:c1=#ff4d6d:c2=#ffd166:c3=#1d5f88:x0=0:y0=0:x1=89:y1=119:speed=0.03,scale=270:360",
    },
  ],
  [
    4,
    {
      caption: "Rule 30 would make a good scarf. #slow",
      source: "cellauto=s=45x60:r=12:rule=30:seed=5,format=rgb24,lutrgb=r=20+val/2:g=33+val*0.75:b=61+val/2,scale=270:360:flags=neighbor",
    },
  ],
  [9, { caption: "Nothing on television again. #night", source: "testsrc2=s=270x360:r=12" }],
]);

/** By the scene of the clip. */
const CAPTIONS: Record<string, string[]> = {
  tide: ["Could not sleep, so I walked to the harbour. #night #water", "The tide came in faster than I could pack up. #water"],
  dunes: ["Two hours of walking for twelve seconds. Worth it. #outdoors", "No filter, just sand. #outdoors #slow"],
  aurora: ["Minus twenty, and nobody wanted to go inside. #night #sky", "Third night of waiting, and then this. #sky #outdoors"],
  orbits: ["Made this for my niece's homework. #sky", "I have watched this loop forty times. #slow"],
  koi: ["They know exactly when lunch is. #water #slow", "My favourite bench in the whole city. #city #water"],
  sparks: ["View from our roof last night. #night #city", "The dog disagrees, but I loved it. #sky"],
  rain: ["Missed my stop filming this. #city #night", "Best weather for staying on the bus. #city #slow"],
};
const COMMENTS = ["Beautiful.", "Where is this?", "I needed this today.", "Those colours!", "Saved for later.", "More of these, please.", "So calm."];
const CHATS: [string, string, string][] = [
  ["p-82", MIRA, "Are you coming to the harbour on Friday?"],
  [BEN, MIRA, "Hi Mira! How did you film the last one?"],
  [MIRA, BEN, "Phone on a railing, and a lot of patience."],
  [BEN, MIRA, "I will try that tonight. Thanks!"],
];

type Activity = { [Name in "posts" | "comments" | "post-likes" | "follows" | "messages" | "last-messages" | "reports"]: Row<Collections[Name]>[] };

/** Neighbouring ids share a surname, so the active people are spread over all of them. */
export const person = (number: number) => [MIRA, BEN][number] ?? `p-${(number * 41) % PEOPLE_COUNT}`;
export const authorOf = (post: number) => person((post * 7 + 2) % AUTHORS);
export const postId = (post: number) => `post-${post}`;
const minutesAgo = (minutes: number) => new Date(Date.now() - minutes * 60_000);
const range = (length: number) => Array.from({ length }, (_, index) => index);

function postsAndComments(): Pick<Activity, "posts" | "comments"> {
  const posts: Activity["posts"] = [{ subject: BEN, ...SPAM, tags: tagsIn(SPAM.caption), at: minutesAgo(400) }];
  const comments: Activity["comments"] = [];
  for (const n of range(POSTS)) {
    const [subject, id, age] = [authorOf(n), postId(n), 45 + n * 97];
    const { video, scene } = clipOf(`v${String(n + 10).padStart(6, "0")}`);
    const upload = VIDEO_POSTS.get(n);
    const caption = upload?.caption ?? CAPTIONS[scene]?.[n % 2] ?? "";
    posts.push({ subject, id, ...(!upload && { video }), caption, tags: tagsIn(caption), at: minutesAgo(age) });
    // The newest post has more than one page of comments.
    for (const k of range(n === 0 ? 26 : (n * 3) % 5)) {
      const text = COMMENTS[(n + k) % COMMENTS.length] ?? "";
      comments.push({ subject: person((n + k * 11) % 60), id: `${id}-${k}`, post: id, text, at: minutesAgo(age - k - 1) });
    }
  }
  return { posts, comments };
}

function likes(): Activity["post-likes"] {
  return range(POSTS).flatMap((n) => range((n * 5 + 12) % 13).map((k) => ({ subject: person(n + k + 2), post: postId(n), at: minutesAgo(k) })));
}

function follows(): Activity["follows"] {
  return range(60).flatMap((follower) =>
    range(AUTHORS)
      .filter((followed) => followed !== follower && (follower + 2) % ((followed % 5) + 2) !== 0 && (follower + followed) % 3 !== 0)
      .map((followed) => ({ subject: person(follower), id: `follow-${follower * AUTHORS + followed}`, followed: person(followed) })),
  );
}

function messages(): Pick<Activity, "messages" | "last-messages"> {
  const rows = CHATS.map(([subject, recipient, text], n) => {
    return { subject, recipient, text, conversation: conversationId(subject, recipient), at: minutesAgo(180 - n * 25) };
  });
  const last = new Map(rows.map((row) => [`${row.subject} ${row.recipient}`, row]));
  return { messages: rows.map((row, n) => ({ ...row, id: `message-${n}` })), "last-messages": [...last.values()] };
}

/** The rows of each collection, as `holdfast import` takes them. Parents come before their children. */
export function madeUpActivity(): Activity {
  const evidence = { accused: BEN, post: SPAM.id, handle: SECOND_MEMBER.handle, caption: SPAM.caption };
  const reports = [{ subject: person(3), id: "report-0", ...evidence, reason: "spam", status: "open", at: minutesAgo(300) }];
  return { ...postsAndComments(), "post-likes": likes(), follows: follows(), ...messages(), reports };
}
