/** Changes of which the server names no line, by how their sentences begin: the term that they are about, and the one in it. */
const PLACES: [RegExp, string, string?][] = [
  [/^(nobody can bring about )?a change /, "changes", "agreement"],
  [/^(nobody can bring about )?a module /, "changes", "module"],
  [/^(nobody can bring about )?a workload /, "changes", "workload"],
  [/^(nobody can bring about )?an emergency /, "changes", "emergency"],
  [/^(nobody can bring about )?a suspension /, "changes", "suspend"],
  [/^(the evidence log's key|no key of the log) /, "log"],
  [/^(the evidence must be cosigned|a witness of the evidence) /, "witnesses"],
  [/^the last day of the agreement /, "until"],
  [/^the subjects are in /, "subjects"],
];

/** The line to show for a change that the server places at `line`. For a retention period the server names the collection, not its `keep`. */
export function refineLine(document: string, change: string, line: number): number {
  if (!/^'[^']+' is kept /.test(change)) return line;
  const lines = document.split("\n"), indentOf = (text: string): number => text.search(/\S/);
  const outer = indentOf(lines[line - 1] ?? "");
  let inner: number | undefined;
  for (const [i, text] of lines.slice(line).entries()) {
    if (/^\s*(#|$)/.test(text)) continue;
    if (indentOf(text) <= outer) break;
    inner ??= indentOf(text);
    // A field can also be named `keep`, but it is indented further.
    if (indentOf(text) === inner && text.trimStart().startsWith("keep:")) return line + i + 1;
  }
  return line;
}

/** Where a document says what a change is about; 0 where it does not say it any more. */
export function placeOf(document: string, change: string): number {
  const [, outer, inner] = PLACES.find(([pattern]) => pattern.test(change)) ?? [];
  const lines = document.split("\n"), first = outer ? lines.findIndex((line) => line.startsWith(`${outer}:`)) : -1;
  if (first < 0 || !inner) return first + 1;
  const length = lines.slice(first + 1).findIndex((line) => /^[^\s#]/.test(line));
  const within = lines.slice(first + 1, length < 0 ? undefined : first + 1 + length).findIndex((line) => line.trimStart().startsWith(`${inner}:`));
  return first + 1 + (within < 0 ? 0 : within + 1);
}
