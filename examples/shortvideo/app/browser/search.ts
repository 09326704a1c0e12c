// Suggests people while somebody types in the search field. Sending the form searches the captions.

/** Each suggested person is an entry in the audit log, so keys typed in quick succession share one request. */
const DEBOUNCE_MS = 150;

const input = document.querySelector("#q") as HTMLInputElement;
const suggestions = document.querySelector("#suggestions") as HTMLElement;
let timer: number | undefined;

async function suggest(text: string): Promise<void> {
  const markup = await fetch(`/people?q=${encodeURIComponent(text)}`, { headers: { "X-Requested-By": "script" } })
    .then((response) => (response.ok ? response.text() : ""))
    .catch(() => "");
  if (text !== input.value) return; // Responses can arrive out of order.
  suggestions.replaceChildren(...new DOMParser().parseFromString(markup, "text/html").querySelectorAll(".people"));
}

input.addEventListener("input", () => {
  clearTimeout(timer);
  if (input.value.trim() === "") suggestions.replaceChildren();
  else timer = setTimeout(() => void suggest(input.value), DEBOUNCE_MS);
});
