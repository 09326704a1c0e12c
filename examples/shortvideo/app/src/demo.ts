// Everything at once, for a look: `make demo-app`. A throwaway Holdfast with made-up people, the operator's modules released in it, the app, the
// support desk and the trustee's approvals, each with the certificate of its own party.
//   node demo.js BIN        the folder with holdfast, shortvideo_views and modules/. APP_PORT, DESK_PORT and APPROVALS_PORT choose ports; 0 is any.
//                           CONFINED=1 runs the app as a workload.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

import { releaseBackend, waitForBackend } from "./confined.js";
import { madeUpActivity } from "./made-up-activity.js";
import { uploadMadeUpFiles } from "./made-up-files.js";
import { MEMBER, SECOND_MEMBER, peopleAsCsv } from "./made-up.js";
import { Secrets } from "./secrets.js";

const run = promisify(execFile);
const bin = resolve(process.argv[2] ?? "build/quick/bin");
const example = resolve("examples/shortvideo");
const here = new URL(".", import.meta.url).pathname;
const folder = mkdtempSync(join(tmpdir(), "glimpse-"));
const secret = randomBytes(32).toString("hex");
const started: ChildProcess[] = [];
const confined = Boolean(process.env.CONFINED);
const changes = new EventEmitter();
const holdfast = async (...args: string[]) => (await run(join(bin, "holdfast"), args)).stdout;
let ending = false;

/** Starts a program in a group of its own, so that Ctrl-C reaches this one alone; answers the first line that it prints, and hands over later ones. */
function start(command: string, args: string[], environment: Record<string, string> = {}, later?: (line: string) => void): Promise<string> {
  if (ending) throw new Error("it is ending");
  const clean = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("HOLDFAST_")));
  const child = spawn(command, args, { stdio: ["ignore", "pipe", "pipe"], detached: true, env: { ...clean, ...environment } });
  started.push(child);
  let said = "";
  child.stderr?.on("data", (piece: Buffer) => (said = (said + piece.toString()).slice(-4000)));
  if (!later) child.stderr?.pipe(process.stderr); // What went wrong in one of the sites.
  return new Promise((first, failed) => {
    child.once("error", failed);
    child.once("close", (code) => {
      failed(new Error(`${command} ended with exit code ${code}\n${said}`));
      if (!ending) void end(1, `${command} ended by itself.\n${said}`);
    });
    const lines = createInterface(child.stdout);
    lines.once("line", (line) => {
      first(line);
      if (later) lines.on("line", later);
    });
  });
}

interface Told {
  ok: boolean;
  version: number;
  url: string;
  console_url: string;
  directory: string;
  findings?: { line: number; column: number; detail: string }[];
}

function wrongIn({ findings = [] }: Told): string {
  return findings.map(({ line, column, detail }) => `agreement.yaml:${line}:${column}: ${detail}`).join("\n");
}

/** What became of an agreement that somebody has changed. */
function tellOfChange(line: string): void {
  const told = JSON.parse(line) as Told;
  console.log(told.ok ? `\nVersion ${told.version} of the agreement is in force.` : `\n${wrongIn(told)}\nThe version before stays in force.`);
  changes.emit("change", told);
}

/** The last one that was started ends first. */
async function end(code: number, why?: string): Promise<void> {
  if (ending) return;
  ending = true;
  if (why) console.error(why);
  for (const child of started.reverse()) {
    if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) continue;
    const gone = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGTERM");
    await gone;
  }
  rmSync(folder, { recursive: true, force: true });
  process.exit(code);
}

/** That port, or any if somebody has it. */
function portOr(wanted: string | undefined, usual: number): Promise<string> {
  if (wanted !== undefined) return Promise.resolve(wanted);
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", () => resolve("0"));
    probe.listen(usual, "127.0.0.1", () => probe.close(() => resolve(String(usual))));
  });
}

/** The operator's code, stated by the operator and signed by all three as the agreement wants it; from then on flows run it. */
async function release(name: string, wasm: string, hf: string): Promise<void> {
  const statement = join(folder, `${name}.statement`);
  const as = (party: string) => ["--dir", hf, "--as", party];
  const sign = (party: string) => holdfast("module", "sign", statement, "--key", join(hf, "parties", `${party}.key`));
  const built = ["--builder", "examples/shortvideo", "--compiler", "clang", "--flag=-O3"];
  await holdfast("module", "commit-source", join(folder, "source"), "--module", wasm, "--name", name, ...built, "-o", statement);
  await sign("bytedance");
  const { hash } = JSON.parse(await holdfast("module", "submit", statement, wasm, ...as("bytedance"), "--json")) as { hash: string };
  rmSync(statement);
  await holdfast("module", "show", hash, ...as("treasury"), "-o", statement);
  await sign("oracle");
  await sign("treasury");
  await holdfast("module", "release", statement, ...as("bytedance"));
}

/** Starts the app as a workload. Its address is signed with the release, so the port is chosen first. */
async function startConfined(directory: string, wantedPort: string): Promise<string> {
  const probe = createServer().listen(Number(wantedPort), "127.0.0.1");
  await once(probe, "listening");
  const origin = `http://127.0.0.1:${(probe.address() as AddressInfo).port}`;
  await once(probe.close(), "close");
  console.log("The app's image, signed by all three; then it starts confined …");
  await start(join(bin, "holdfast"), await releaseBackend({ holdfast, directory, folder, secret, origin }));
  await waitForBackend(origin);
  return origin;
}

async function main(): Promise<void> {
  process.once("SIGINT", () => void end(0)).once("SIGTERM", () => void end(0)).once("SIGHUP", () => void end(0));
  console.log("Made-up people and what they watched and wrote …");
  const [people, views] = [join(folder, "people.csv"), join(folder, "views.csv")];
  writeFileSync(people, await peopleAsCsv(new Secrets(secret, false)));
  await run(join(bin, "shortvideo_views"), ["--people", people, "--views", "60000", "--until", new Date().toISOString().slice(0, 10), "--out", views]);

  console.log("A throwaway Holdfast with keys for all parties, and two witnesses …");
  const data = ["--data", `profile=${people}`, "--data", `views=${views}`];
  for (const [collection, rows] of Object.entries(madeUpActivity())) {
    const file = join(folder, `${collection}.ndjson`);
    writeFileSync(file, rows.map((row) => JSON.stringify(row) + "\n").join(""));
    data.push("--data", `${collection}=${file}`);
  }
  const agreement = join(confined ? folder : join(example, "app"), "agreement.yaml");
  // A workload's party gets no links, because they would bypass its byte limits.
  if (confined) writeFileSync(agreement, readFileSync(join(example, "app/agreement.yaml"), "utf8").replace(/^ +links:.*\n/gm, ""));
  const dev = ["dev", agreement, ...data, "--json", "--listen", "127.0.0.1:0"];
  const told = JSON.parse(await start(join(bin, "holdfast"), dev, {}, tellOfChange)) as Told;
  if (!told.ok) throw new Error(wrongIn(told));
  const { url, directory } = told;

  console.log("Videos and avatars, drawn by ffmpeg …");
  const media = join(folder, "media");
  mkdirSync(media);
  await uploadMadeUpFiles(media, (...args) => holdfast("file", "put", ...args, "--dir", directory, "--as", "app-us"));
  rmSync(media, { recursive: true });
  if (confined) {
    // The data was imported with the certificate of app-us, which the server refuses once app-us is a workload.
    appendFileSync(agreement, readFileSync(join(example, "app/workloads.yaml")));
    const [changed] = (await once(changes, "change")) as [Told];
    if (!changed.ok) throw new Error("the agreement with the workload was not adopted");
  }

  console.log("The operator's trainer and ranker, signed by all three; then the trainer learns from all views, in custody …");
  cpSync(join(example, "modules"), join(folder, "source"), { recursive: true });
  await release("feed-trainer", join(bin, "modules/trainer.wasm"), directory);
  await release("feed-ranker", join(bin, "modules/ranker.wasm"), directory);
  await run(join(bin, "holdfast"), ["job", "start", "train", "--wait", "--dir", directory, "--as", "oracle"]);

  const caller = (party: string) => ({
    HOLDFAST_SERVER: url, HOLDFAST_CA: join(directory, "tls/ca.crt"),
    HOLDFAST_CERT: join(directory, `clients/${party}.crt`), HOLDFAST_KEY: join(directory, `clients/${party}.key`),
  });
  const [appPort, deskPort] = [await portOr(process.env.APP_PORT, 3000), await portOr(process.env.DESK_PORT, 3001)];
  const app = confined
    ? await startConfined(directory, appPort)
    : await start(process.execPath, [join(here, "app.js")], { ...caller("app-us"), APP_SECRET: secret, APP_FILES_ORIGIN: told.console_url, PORT: appPort });
  const desk = await start(process.execPath, [join(here, "desk.js")], { ...caller("bytedance"), PORT: deskPort });
  const signs = { APPROVER_KEY: join(directory, "parties/oracle.key"), PATH: `${bin}:${process.env.PATH}` };
  const approvalsPort = await portOr(process.env.APPROVALS_PORT, 3002);
  const approvals = await start(process.execPath, [join(here, "approvals.js")], { ...caller("oracle"), ...signs, PORT: approvalsPort });
  const workload = `
The workload        ${join(bin, "holdfast")} workload list --as treasury --dir ${directory}
                    the app runs confined: it reaches the vault and its users, and nothing else`;
  console.log(`
The app             ${app}
                    sign up, or log in as ${MEMBER.email} with the password ${MEMBER.password}
                    she is a moderator; ${SECOND_MEMBER.email} has the same password, and was reported
The support desk    ${desk}
                    ask for a ticket; once it is approved, find ${MEMBER.handle}
The trustee         ${approvals}
                    approve or refuse the desk's tickets
The switch          ${join(bin, "holdfast")} suspend bytedance --key ${join(directory, "parties/treasury.key")} --dir ${directory}
                    the overseer shuts the desk out; 'resume' in place of 'suspend' lets it in again
The agreement       ${confined ? agreement : "examples/shortvideo/app/agreement.yaml"}
                    change what the desk gets, save, and look again with a new ticket${confined ? workload : ""}

Holdfast keeps all of it in ${directory}. Ctrl-C ends everything and removes it.`);
}

main().catch((error: Error) => end(1, error.message));
