// An OpenID Connect issuer on loopback, for tests: anybody is whoever they say, with any password. It prints its address, takes one line
// {"redirect": …, "algorithm": …}, and says "ready".
import { generateKeyPairSync } from "node:crypto";
import http from "node:http";
import { createInterface } from "node:readline";

import Provider from "oidc-provider";

const jwk = (kid, alg, type, options) => ({ ...generateKeyPairSync(type, options).privateKey.export({ format: "jwk" }), kid, alg, use: "sig" });
const keys = [jwk("r", "RS256", "rsa", { modulusLength: 2048 }), jwk("e", "ES256", "ec", { namedCurve: "P-256" })];

const server = http.createServer();
server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
for await (const line of createInterface({ input: process.stdin })) {
  const { redirect, algorithm } = JSON.parse(line);
  const client = {
    client_id: "holdfast console", client_secret: "a secret: of + and %", redirect_uris: [redirect], grant_types: ["authorization_code"],
    id_token_signed_response_alg: algorithm,
  };
  const provider = new Provider(`http://127.0.0.1:${server.address().port}`, { clients: [client], jwks: { keys }, cookies: { keys: ["a test"] } });
  server.removeAllListeners("request");
  server.on("request", provider.callback());
  console.log("ready");
}
process.exit(0);
