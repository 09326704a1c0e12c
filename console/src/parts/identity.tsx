import type { VNode } from "preact";

import { linkOfContact } from "../agreement/contact";
import { plain } from "./plain";

/** A party's legal name and contact. <bdi> keeps right-to-left text from reordering the text around it. */
export function Identity({ legalName, contact }: { legalName?: string | undefined; contact?: string | undefined }): VNode | null {
  if (!legalName && !contact) return null;
  const link = contact && linkOfContact(contact);
  return (
    <p class="identity">
      {legalName && <bdi>{plain(legalName)}</bdi>}
      {contact && (
        <bdi class="contact">
          {link ? (
            <a href={link} rel="noreferrer">
              {contact}
            </a>
          ) : (
            plain(contact)
          )}
        </bdi>
      )}
    </p>
  );
}
