/**
 * Text from the log or an agreement, with what would act on the page's text made visible: control characters, and those
 * that turn the direction of writing. (Markup is no matter: nothing here is ever read as HTML.)
 */
export function plain(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, (c) => `\\u${(c.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`);
}

export const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
