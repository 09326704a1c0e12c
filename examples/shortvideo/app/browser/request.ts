/** Sends a form to the app. The request continues if the page is left. */
export function post(path: string, fields: Record<string, string>): Promise<Response> {
  return fetch(path, { method: "POST", body: new URLSearchParams(fields), headers: { "X-Requested-By": "script" }, keepalive: true });
}
