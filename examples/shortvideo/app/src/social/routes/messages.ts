import { redirect } from "../../server.js";
import { conversationPage, inboxPage } from "../pages/messages.js";
import { url } from "../pages/parts.js";
import { conversationsOf, messagesBetween, sendMessage } from "../store/messages.js";
import { type MemberRoutes, cursorIn, keyIn, otherMemberIn, textIn } from "./input.js";

export const messageRoutes: MemberRoutes = {
  "GET /messages": async (_, viewer) => inboxPage(await conversationsOf(viewer)),

  "GET /conversation": async ({ query }, viewer) => {
    const partner = await otherMemberIn(query, viewer);
    return conversationPage(partner, await messagesBetween(viewer, partner, cursorIn(query)));
  },

  "POST /conversation": async ({ form }, viewer) => {
    const partner = await otherMemberIn(form, viewer);
    await sendMessage(viewer, partner, keyIn(form), textIn(form));
    return redirect(url("/conversation", { handle: partner.handle }) + "#text");
  },
};
