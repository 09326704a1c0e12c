import { defineConfig, loadEnv, type Plugin } from "vite";

/** Where `npm run dev` finds a running server's evidence, and where people sign in there. */
const given = loadEnv("", ".", "HOLDFAST_");
const evidence = given["HOLDFAST_EVIDENCE"] ?? "http://127.0.0.1:8480", signIn = given["HOLDFAST_CONSOLE"] ?? "http://127.0.0.1:8490";

/** The browser fetches the page's code, and what that imports, while start.ts, which has it run, is still on its way. */
const mainAhead: Plugin = {
  name: "main-ahead",
  enforce: "post",
  transformIndexHtml: {
    order: "post",
    handler: (_, { bundle }) => Object.values(bundle ?? {}).flatMap((file) => (file.type === "chunk" && file.name === "main" ? [file.fileName, ...file.imports] : []))
      .filter((fileName) => !Object.values(bundle ?? {}).some((file) => file.type === "chunk" && file.isEntry && file.fileName === fileName))
      .map((fileName) => ({ tag: "link", attrs: { rel: "modulepreload", crossorigin: true, href: `./${fileName}` }, injectTo: "head" as const })),
  },
};

/** The first browsers with `light-dark()`. For older ones, Vite would rewrite the style sheet's colours. */
export const CSS_TARGET = ["chrome123", "firefox120", "safari17.5"];
/** The minifier would drop the libraries' licence comments. */
export const KEEP_LICENCES = { comments: { legal: true, annotation: false, jsdoc: false } };

export default defineConfig({
  plugins: [mainAhead],
  // Relative, so that the same files serve a mirror of the log from any folder of any static server.
  base: "./",
  build: {
    target: "es2022",
    cssTarget: CSS_TARGET,
    assetsDir: "console",
    assetsInlineLimit: 0, // the page's policy takes no data: URLs
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 600,
    rolldownOptions: { output: KEEP_LICENCES },
  },
  worker: { format: "es", rolldownOptions: { output: KEEP_LICENCES } },
  server: { host: "127.0.0.1", port: 5173, strictPort: true, proxy: { "/log": evidence, "/console-api": signIn, "/v1": signIn, "/metrics": signIn } },
});
