// Sign-in by a mailed code (src/agreement/sections/mail_sign_in.cc).
import type { Collection } from "./collections";
import { membersAt, type Node, textAt } from "./yaml";

export interface MailSignIn {
  /** Such as "profile.email". */
  address: string;
  relay: string;
  host: string;
  /** The parties that can obtain a person's code: the relay, and those that write the address. */
  parties: string[];
  /** The categories of the address and of its mark. An auditor can confirm both by requesting a code. */
  confirmed: string[];
}

export function readMailSignIn(root: Node, collections: Collection[]): MailSignIn | undefined {
  const term = membersAt(root, "subjects").find(({ name }) => name === "mail-sign-in");
  if (!term) return undefined;
  const address = textAt(term.value, "address");
  const relay = textAt(term.value, "relay", "party");
  const collection = collections.find(({ name }) => address.startsWith(`${name}.`));
  const fields = collection?.fields.filter(({ name }) => [address, textAt(term.value, "verified")].includes(`${collection.name}.${name}`)) ?? [];
  return {
    address,
    relay,
    host: textAt(term.value, "relay", "host"),
    parties: [...new Set([relay, ...(collection?.from ?? [])])],
    confirmed: fields.map(({ category }) => category),
  };
}
