import type { VNode } from "preact";

import { Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Busy } from "../../parts/states";
import { callJson, useCall } from "../../session/session";
import { useWords } from "../../state";
import { TicketFacts } from "./facts";
import type { Ticket } from "./ticket";

/** The response of `POST /v1/tickets/{ticket}/links`. */
interface Links {
  expires: string;
  until: string;
  links: { host: string; url: string }[];
}

/** A link works once, so the page only shows it, and never fetches it. */
export default function StaffLinks({ one, close }: { one: Ticket; close: () => void }): VNode {
  const { t: all, moment } = useWords();
  const t = all.admins.links;
  const { value, refusal, again } = useCall(() => callJson<Links>(`v1/tickets/${one.ticket}/links`, { method: "POST" }), [one.ticket]);
  return (
    <Dialog title={t.title} close={close}>
      <TicketFacts one={one} />
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {!value && !refusal && <Busy text="…" />}
      {value && (
        <>
          <p>{t.text(moment(value.expires), moment(value.until))}</p>
          <p class="buttons">
            {value.links
              .filter(({ url }) => url.startsWith("https://"))
              .map(({ host, url }) => (
                <a key={url} class="button" href={url} target="_blank" rel="noreferrer">
                  {t.open(plain(host))}
                </a>
              ))}
          </p>
        </>
      )}
    </Dialog>
  );
}
