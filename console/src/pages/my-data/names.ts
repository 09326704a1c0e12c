// What a person sees instead of the names of collections and fields.
import type { Collection, DisplayName } from "../../agreement/collections";
import { capital, ownText, plain } from "../../parts/plain";
import type { Words } from "../../text";
import type { Held } from "./held";

const INITIALISMS = new Set("api dns gpg gps html http iban id ip json nsfw otp pdf sms ssh totp uid uri url utc uuid vat".split(" "));
/** These categories fit too many kinds of field to name one. */
const BROAD_CATEGORY =
  /^(system.*|user|user\.(account(\.settings)?|authorization|behavior.*|contact|content(\.private|\.public)?|demographic|device|social))$/;

/** "avatar_url" becomes "Avatar URL". Drafts can have "p2p" as "p_2_p", so single letters and digits are joined again. */
export function spellOut(name: string): string {
  const spaced = name.replaceAll(/[-_]+/g, " ").trim();
  const joined = spaced.replaceAll(/\b(?:[a-z] ?\d+(?: ?[a-z])?|2 ?fa)\b/g, (letters) => letters.replaceAll(" ", "").toUpperCase());
  return plain(capital(joined.replaceAll(/[a-z]+/g, (word) => (INITIALISMS.has(word) ? word.toUpperCase() : word))));
}

/** Names the person by their id, and by what their own profile says. A keyed record could be about somebody else, such as a contact. */
export function personOf({ subject, collections }: Held): string {
  const valueOf = (category: string): unknown[] =>
    Object.values(collections).flatMap(({ categories, records }) =>
      records.flatMap(({ key, fields }) => Object.keys(fields).flatMap((name) => (!key && categories[name] === category ? [fields[name]] : []))),
    );
  const name = ["user.name", "user.account.username", "user.contact.email"].flatMap(valueOf).find((one) => one && typeof one === "string");
  return typeof name === "string" && name !== subject ? `${ownText(name.slice(0, 80))} (${plain(subject)})` : plain(subject);
}

export interface Names {
  collection: (name: string) => string;
  field: (collection: string, name: string) => string;
}

/** `declared` has the collections of every version of the agreement, newest first, so that removed ones keep their names. */
export function namesOf(declared: Collection[], { t, language, term }: Words): Names {
  const everyday = new Map(Object.entries(t.myData.names));
  const given = (texts: DisplayName = {}): string => plain(texts[language] ?? Object.values(texts)[0] ?? "");
  return {
    collection: (name) => given(declared.find((one) => one.name === name)?.displayName) || everyday.get(name) || spellOut(name),
    field: (collection, name) => {
      const fields = declared.find((one) => one.name === collection && one.fields.some((field) => field.name === name))?.fields ?? [];
      const { displayName, category = "", onErasure } = fields.find((field) => field.name === name) ?? {};
      const isNamedByCategory = !onErasure && !BROAD_CATEGORY.test(category) && fields.filter((field) => field.category === category).length === 1;
      return given(displayName) || (isNamedByCategory ? term(category) : (everyday.get(name) ?? spellOut(name)));
    },
  };
}
