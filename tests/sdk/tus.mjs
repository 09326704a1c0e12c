// Uploads a file with tus-js-client, and prints what happened as JSON. The argument is a JSON object: see test_tus.py.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const { modules, file, tls, stopAt, terminate, ...options } = JSON.parse(process.argv[2]);
const tus = createRequire(`${modules}/`)("tus-js-client");

const requests = [];
const upload = new tus.Upload(readFileSync(file), {
  ...options,
  httpStack: new tus.DefaultHttpStack(Object.fromEntries(Object.entries(tls).map(([name, path]) => [name, readFileSync(path)]))),
  retryDelays: null,
  onAfterResponse: (request, response) => void requests.push([request.getMethod(), response.getStatus(), response.getHeader("Upload-Offset")]),
  onChunkComplete(_, accepted) {
    if (accepted >= stopAt) upload.abort(terminate).then(() => report("stopped"), report);
  },
  onSuccess: () => report("done"),
  onError: (error) => report(error.originalResponse?.getStatus() ?? error),
});

function report(outcome) {
  console.log(JSON.stringify({ outcome: outcome instanceof Error ? outcome.message : outcome, url: upload.url, requests }));
}

upload.start();
