import { HttpError, redirect } from "../../server.js";
import { moderationPage, reportPage, reportedPage } from "../pages/reports.js";
import { isModerator } from "../store/members.js";
import { REASONS, addReport, dismissReport, reportsWith, upholdReport } from "../store/reports.js";
import { type MemberRoutes, cursorIn, keyIn, postIn } from "./input.js";

/** Holdfast grants the moderation flow to the app as a whole. The app decides which of its users may see the result. */
function moderator(route: MemberRoutes[string]): MemberRoutes[string] {
  return async (request, viewer) => {
    if (!(await isModerator(viewer))) throw new HttpError(403, "This page is for moderators.");
    return route(request, viewer);
  };
}

export const reportRoutes: MemberRoutes = {
  "GET /report": async ({ query }, viewer) => reportPage(await postIn(query, viewer)),

  "POST /report": async ({ form }, viewer) => {
    const reason = form.get("reason") ?? "";
    if (!Object.hasOwn(REASONS, reason)) throw new HttpError(422, "Choose a reason.");
    await addReport(viewer, await postIn(form, viewer), reason);
    return redirect("/report/sent");
  },

  "GET /report/sent": reportedPage,

  "GET /moderation": moderator(async ({ query }) => moderationPage("open", await reportsWith("open", cursorIn(query)))),

  "GET /moderation/upheld": moderator(async ({ query }) => moderationPage("upheld", await reportsWith("upheld", cursorIn(query)))),

  "POST /moderation/uphold": moderator(async ({ form }) => {
    await upholdReport(keyIn(form, "id"));
    return redirect("/moderation");
  }),

  "POST /moderation/dismiss": moderator(async ({ form }) => {
    await dismissReport(keyIn(form, "id"));
    return redirect("/moderation");
  }),
};
