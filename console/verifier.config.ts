import { sha256 } from "@noble/hashes/sha2.js";
import { build, defineConfig, type Plugin } from "vite";

import { CSS_TARGET, KEEP_LICENCES } from "./vite.config.ts";

/** dist/verifier.html: the public pages as one file, which `holdfast console --save` writes and a browser opens from disk. */

const WORKER = "./worker?worker&url";

/** The worker's code as a text in the page: from disk a browser starts no worker out of another file. */
const workerInside: Plugin = {
  name: "worker-inside",
  enforce: "pre",
  resolveId: (id) => (id === WORKER ? "\0worker" : undefined),
  async load(id) {
    if (id !== "\0worker") return undefined;
    const made = await build({
      configFile: false, logLevel: "warn",
      build: { write: false, target: "es2022", lib: { entry: "src/log/worker.ts", formats: ["iife"], name: "evidence", fileName: "worker" }, minify: true },
    });
    const { output } = [made].flat()[0] as { output: { code?: string }[] };
    return `export default URL.createObjectURL(new Blob([${JSON.stringify(output[0]!.code)}], { type: "text/javascript" }));`;
  },
};

const hashOf = (text: string): string => `'sha256-${btoa(String.fromCharCode(...sha256(new TextEncoder().encode(text))))}'`;

/** Puts script and style into the page, and a policy that allows these two alone, by their hashes. */
const allInside: Plugin = {
  name: "all-inside",
  enforce: "post",
  // Behind Vite's own, which has the last word on imports.
  generateBundle: {
    order: "post",
    handler(_, bundle) {
      const page = bundle["verifier.html"];
      const files = Object.values(bundle).filter((file) => file !== page);
      const [chunk, ...others] = files.filter((file) => file.type === "chunk"), style = files.find((file) => file.type === "asset" && file.fileName.endsWith(".css"));
      if (page?.type !== "asset" || !chunk || others.length > 0 || style?.type !== "asset" || files.length !== 2) this.error(`expected a page, a script and a style, not ${Object.keys(bundle).join(", ")}`);
      // In a script element HTML knows these two (HTML §4.12.1.3); in JavaScript they mean the same when escaped.
      const code = `\n${chunk.code.replaceAll(/<(?=\/script|!--)/gi, "\\x3C")}`, css = String(style.source);
      const policy = `default-src 'none'; script-src ${hashOf(code)}; style-src ${hashOf(css)}; worker-src blob:; connect-src http: https:; ` +
        "base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; trusted-types holdfast-worker";
      page.source = String(page.source)
        .replace(/\s*<script type="module".*?<\/script>/, "").replace(/\s*<link rel="stylesheet".*?>/, "")
        .replace("<head>", () => `<head>\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />`)
        .replace("</head>", () => `  <style>${css}</style>\n  </head>`)
        .replace("</body>", () => `  <script type="module">${code}</script>\n  </body>`);
      for (const { fileName } of files) delete bundle[fileName];
    },
  },
};

export default defineConfig({
  plugins: [workerInside, allInside],
  build: {
    target: "es2022", cssTarget: CSS_TARGET, emptyOutDir: false, assetsInlineLimit: 0, modulePreload: false, cssCodeSplit: false, chunkSizeWarningLimit: 1000,
    rolldownOptions: { input: "verifier.html", output: { ...KEEP_LICENCES, codeSplitting: false } },
  },
});
