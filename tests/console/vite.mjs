// Vite from the console's folder, which is the working directory of the tests.
import { createRequire } from "node:module";

export const { createServer } = createRequire(`${process.cwd()}/`)("vite");
