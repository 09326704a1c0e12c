import { Holdfast } from "holdfast";

import type { Collections, Flows } from "./agreement.js";

/** The backend's one client. Timeouts are short, because a person is waiting for the page. */
export const hf = new Holdfast<Flows, Collections>({ timeoutMs: 5_000, retryForMs: 2_000 });
