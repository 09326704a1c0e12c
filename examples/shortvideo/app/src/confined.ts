// The part of `make demo-app CONFINED=1` that approves the app's backend as a workload. The app's code is the same as without confinement.

import { mkdirSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";

const START_TIMEOUT_MS = 300_000;

export interface Backend {
  /** Runs a `holdfast` command. */
  holdfast: (...args: string[]) => Promise<string>;
  /** Holdfast's working directory, with the keys of all parties. */
  directory: string;
  /** A folder for the statement, the secret and the unpacked image. */
  folder: string;
  secret: string;
  /** Where the browser reaches the app. */
  origin: string;
}

/** Submits, signs and releases the image that demo.sh built. Returns the arguments of the command that runs it. */
export async function releaseBackend({ holdfast, directory, folder, secret, origin }: Backend): Promise<string[]> {
  const image = resolve("build/workload/app");
  const [file, statement, secrets] = [join(folder, "backend.yaml"), join(folder, "backend.statement"), join(folder, "secrets")];
  mkdirSync(secrets, { mode: 0o700 });
  writeFileSync(join(secrets, "app-secret"), `${secret}\n`);
  const container = {
    image,
    // Signed settings are public, so the secret comes from a file.
    command: ["sh", "-c", "read -r APP_SECRET </run/secrets/app-secret && export APP_SECRET && exec node /app/build/app/app.js"],
    environment: { APP_ORIGIN: origin },
    secrets: ["app-secret"],
  };
  writeFileSync(file, JSON.stringify({ workload: "backend", version: 1, containers: { app: container } }) + "\n");

  const as = (party: string) => ["--dir", directory, "--as", party];
  const key = (party: string) => join(directory, "parties", `${party}.key`);
  await holdfast("workload", "submit", file, "--sign-with", key("bytedance"), ...as("bytedance"), "-o", statement);
  for (const party of ["oracle", "treasury"]) await holdfast("workload", "sign", statement, "--key", key(party));
  await holdfast("workload", "release", statement, ...as("bytedance"));
  const places = ["--image", image, "--secrets", secrets, "--state", join(folder, "state"), "--publish", `web=${new URL(origin).host}`];
  return ["workload", "run", "backend", ...places, "--machine", "demo", ...as("gateway-app-us")];
}

/** The gateway accepts connections before the container does, so only a response shows that the app is there. */
export async function waitForBackend(origin: string): Promise<void> {
  const responds = () =>
    new Promise<boolean>((done) => {
      get(origin, { agent: false }, (response) => done(response.resume().statusCode === 200)).once("error", () => done(false));
    });
  for (const deadline = Date.now() + START_TIMEOUT_MS; !(await responds()); await setTimeout(100)) {
    if (Date.now() > deadline) throw new Error("the confined backend does not respond");
  }
}
