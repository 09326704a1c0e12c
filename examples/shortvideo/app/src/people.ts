import { randomUUID } from "node:crypto";
import type { Readable } from "node:stream";

import { Conflict, type Erasure, Invalid, NotFound, Refused, type Release, type SubjectExport } from "holdfast";

import type { Collections, Flows } from "./agreement.js";
import { hf } from "./client.js";
import type { Secrets } from "./secrets.js";

export type Account = Flows["account"]["profile"];
export type Changes = Omit<Collections["profile"], "password" | "joined" | "role">;

export interface Watched {
  key: string;
  video: string;
  at: string;
}

/** A field of the profile that somebody else has already, or that Holdfast does not take. */
export class FieldError extends Error {
  constructor(
    readonly field: string,
    readonly taken: boolean,
  ) {
    super(field);
  }
}

/** Wrong passwords for one account in a row, and for how long it then takes none. */
const TRIES = 10;
const PAUSE_MS = 15 * 60_000;
const TRIED_MAX = 10_000;

export class TooManyTries extends Error {}

function fieldErrorOf(error: unknown): unknown {
  if (!(error instanceof Conflict || error instanceof Invalid) || error.where === undefined) return error;
  if (error instanceof Conflict && error.code !== "vault.find.taken") return error;
  return new FieldError(error.where.replace("profile.", ""), error instanceof Conflict);
}

/** A person's own account, history and rights. What people share with each other is in social/store. */
export class People {
  readonly #secrets: Secrets;
  readonly #tried = new Map<string, { wrong: number; until: number }>();

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  /** Answers the new person's id. That e-mail address and user name are nobody else's Holdfast sees to. */
  async signUp(details: Changes, password: string): Promise<string> {
    const subject = randomUUID();
    const record = { ...details, joined: new Date().toISOString().slice(0, 10), password: await this.#secrets.hash(password) };
    try {
      await hf.put("profile", subject, record, { ifNew: true });
    } catch (error) {
      throw fieldErrorOf(error);
    }
    return subject;
  }

  /** Answers who it is; undefined where address or password is wrong. */
  async logIn(email: string, password: string): Promise<string | undefined> {
    let found;
    try {
      found = await hf.find("login", { "profile.email": email });
    } catch (error) {
      if (!(error instanceof NotFound || error instanceof Invalid)) throw error;
      await this.#secrets.hash(password); // It takes as long as if there were somebody.
      return undefined;
    }
    const { subject, data } = found;
    return subject !== undefined && (await this.#check(subject, data.profile.password, password)) ? subject : undefined;
  }

  async account(subject: string): Promise<Release<Flows["account"]>> {
    return hf.get("account", subject);
  }

  /** Changes what is given and leaves the rest, unless somebody changed the profile since that version of it. */
  async edit(subject: string, changes: Changes, version: string): Promise<void> {
    try {
      await hf.patch("profile", subject, changes, { ifVersion: version });
    } catch (error) {
      throw fieldErrorOf(error);
    }
  }

  /** What the sealed ranker chose for this person, in custody. Undefined if they do not want their data used for that. */
  async feed(subject: string): Promise<string[] | undefined> {
    try {
      const { data } = await hf.get("feed", subject);
      return (data.feed ?? []).map((row) => String(row.video));
    } catch (error) {
      if (error instanceof Refused && ["subject.objected", "subject.unconsented"].includes(error.code)) return undefined;
      throw error;
    }
  }

  /** The newest first; further ones are before the last one's key. */
  async watched(subject: string, newest: number, before?: string): Promise<Watched[]> {
    const pages = hf.records("history", subject, "views", { newest, ...(before && { before }) });
    const page = (await pages.next()).value;
    return (page?.data.records ?? []).map(({ key, fields }) => ({ key: key ?? "", video: fields.video ?? "", at: fields.at ?? "" }));
  }

  /** The last one first. Their keys are the clips, so the order of time is made here. */
  async liked(subject: string): Promise<string[]> {
    const likes = [];
    for await (const page of hf.records("history", subject, "likes", { pageSize: 1000 })) likes.push(...page.data.records);
    return likes.sort((one, other) => Date.parse(other.fields.at ?? "") - Date.parse(one.fields.at ?? "")).map(({ key }) => key ?? "");
  }

  /** Like every late event it says `ifExists`: else it would bring back somebody who has deleted their account on another device. */
  async watch(subject: string, video: string, seconds: number): Promise<void> {
    const now = new Date();
    const key = `t${now.getTime()}${String(process.hrtime()[1] % 1000).padStart(3, "0")}`; // Keys are ordered, so the newest is last.
    await hf.append("views", subject, key, { video, watched: seconds, at: now.toISOString() }, { ifExists: true });
  }

  async like(subject: string, video: string): Promise<void> {
    try {
      await hf.append("likes", subject, video, { at: new Date().toISOString() }, { ifExists: true });
    } catch (error) {
      if (!(error instanceof Conflict && error.code === "vault.record.exists")) throw error;
    }
  }

  async unlike(subject: string, video: string): Promise<void> {
    try {
      await hf.remove("likes", subject, video);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
    }
  }

  /** All that is held on somebody and who received what of it; `body` is the file to give to them. */
  async takeOut(subject: string): Promise<Release<SubjectExport>> {
    return hf.export(subject);
  }

  /** A ZIP archive with the export, the avatar and the videos. */
  async takeOutWithFiles(subject: string): Promise<Readable> {
    return (await hf.exportArchive(subject)).stream;
  }

  /** Opens the trustee's page My data for this person: once, and within ten minutes. */
  async myDataLink(subject: string): Promise<string> {
    return (await hf.link(subject)).url;
  }

  /** Until it is lifted, no flow uses what is held on them (GDPR 18): no feed, and the desk finds nobody. They still see their own account. */
  async pause(subject: string, paused: boolean): Promise<void> {
    await (paused ? hf.restrict(subject) : hf.unrestrict(subject));
  }

  /** Returns undefined if the password is wrong. Otherwise the person is erased, except for what the result lists under `kept`. */
  async delete(subject: string, password: string): Promise<Erasure | undefined> {
    const { data } = await hf.get("login", subject);
    if (!(await this.#check(subject, data.profile.password, password))) return undefined;
    return hf.erase(subject);
  }

  async #check(subject: string, hash: string | undefined, password: string): Promise<boolean> {
    const before = this.#tried.get(subject);
    const wrong = before && before.until > Date.now() ? before.wrong : 0;
    if (wrong >= TRIES) throw new TooManyTries();
    // It counts as wrong until it has proved right, so that many at once are not more tries.
    this.#tried.delete(subject);
    this.#tried.set(subject, { wrong: wrong + 1, until: Date.now() + PAUSE_MS });
    if (this.#tried.size > TRIED_MAX) this.#tried.delete(this.#tried.keys().next().value as string);
    const fits = await this.#secrets.fits(password, hash ?? "");
    if (fits) this.#tried.delete(subject);
    return fits;
  }
}
