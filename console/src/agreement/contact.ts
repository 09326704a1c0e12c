// Only printable ASCII becomes a link, so that the link leads to the address that the reader sees.
const HOST = String.raw`[a-z\d-]+(?:\.[a-z\d-]+)+`;
const MAIL = new RegExp(String.raw`^[\w.+-]+@${HOST}$`, "i");
const WEB = new RegExp(String.raw`^https://${HOST}(?::\d{1,5})?(?:[/?#][!-~]*)?$`, "i");

/** Where a party's contact leads: a mailto: or https: URL. Undefined for any other text, such as a postal address. */
export function linkOfContact(contact: string): string | undefined {
  return MAIL.test(contact) ? `mailto:${contact}` : WEB.test(contact) ? contact : undefined;
}
