// Rules for the text that members write.

export const TEXT_LENGTH_MAX = 500;

/** With its capturing group, `split` returns the tags at odd positions. */
export const HASHTAG = /#([\p{L}\p{N}][\p{L}\p{M}\p{N}_]*)/gu;

/** Indexes compare text with case, so tags are stored and queried in lower case. */
export function normalTag(tag: string): string {
  return tag.toLowerCase();
}

export function tagsIn(caption: string): string[] {
  return [...new Set([...caption.matchAll(HASHTAG)].map(([, tag = ""]) => normalTag(tag)))];
}

export function isValidText(text: string): boolean {
  return text !== "" && text.length <= TEXT_LENGTH_MAX && !/\p{Cc}/u.test(text);
}
