const escaped = (c: string): string => `\\u${(c.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`;

/**
 * Text from the log or an agreement, with what would act on the page's text made visible: control characters, and those
 * that turn the direction of writing. (Markup is no matter: nothing here is ever read as HTML.)
 */
export const plain = (text: string): string => text.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, escaped);

/** What a person wrote keeps its lines, and the joiners and marks that emoji and many scripts need. Show it in a <bdi>. */
export const ownText = (text: string): string => text.replace(/(?![\t\n]|\r\n)[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, escaped);

export const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
