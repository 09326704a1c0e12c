import { hf } from "../../client.js";
import { conversationId } from "../conversation-id.js";
import { type Member, membersById } from "./members.js";
import { PAGE_SIZE, type Page } from "./paging.js";
import { unlessPresent } from "./repeats.js";

const INBOX_SIZE = 50;

export interface Message {
  /** Whether the viewer sent it. */
  isOwn: boolean;
  text: string;
  at: string;
}

export interface Conversation {
  partner: Member;
  last: Message;
}

/** Newest first. */
export async function messagesBetween(viewer: Member, partner: Member, cursor?: string): Promise<Page<Message>> {
  const conversation = conversationId(viewer.subject, partner.subject);
  const { records, next } = await hf.query("messaging", "messages.by-conversation", { conversation }, { limit: PAGE_SIZE, cursor });
  return { items: records.map(({ subject, data: { text = "", at = "" } }) => ({ isOwn: subject === viewer.subject, text, at })), next };
}

/** The most recent conversations. Each has up to two `last-messages` records, one for each direction, and the newer one is shown. */
export async function conversationsOf({ subject }: Member): Promise<Conversation[]> {
  const [sent, received] = await Promise.all([
    hf.query("messaging", "last-messages.sent", { subject }, { limit: INBOX_SIZE }),
    hf.query("messaging", "last-messages.received", { recipient: subject }, { limit: INBOX_SIZE }),
  ]);
  const newestFirst = [...sent.records, ...received.records].sort((one, other) => Date.parse(other.data.at ?? "") - Date.parse(one.data.at ?? ""));
  const lastByPartner = new Map<string, Message>();
  for (const { subject: sender = "", data } of newestFirst) {
    const isOwn = sender === subject;
    const partner = isOwn ? (data.recipient ?? "") : sender;
    if (!lastByPartner.has(partner) && lastByPartner.size < INBOX_SIZE)
      lastByPartner.set(partner, { isOwn, text: data.text ?? "", at: data.at ?? "" });
  }
  const members = await membersById([...lastByPartner.keys()]);
  return [...lastByPartner].flatMap(([id, last]) => {
    const partner = members.get(id);
    return partner ? [{ partner, last }] : [];
  });
}

/** Both records belong to the sender, so one atomic request writes them. */
export async function sendMessage(sender: Member, recipient: Member, key: string, text: string): Promise<void> {
  const conversation = conversationId(sender.subject, recipient.subject);
  const fields = { recipient: recipient.subject, text, at: new Date() };
  await unlessPresent(
    hf.write(sender.subject, [
      { op: "create", collection: "messages", key, fields: { ...fields, conversation }, ifExists: true },
      { op: "put", collection: "last-messages", key: conversation, fields },
    ]),
  );
}
