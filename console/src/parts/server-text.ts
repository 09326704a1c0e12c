/** The server writes a command in quotes, in parentheses or after a colon. */
const COMMAND = "(?:holdfast|systemctl|journalctl) [a-z-]";
const ASIDE = new RegExp(` \\(${COMMAND}[^)]*\\)|(?:; next)?: ${COMMAND}[^;\\n]*`, "g");
const QUOTED = new RegExp(`'${COMMAND}`);

/** Removes the advice to run a command from one line of a server's message, and keeps the other clauses. */
export function withoutCommands(line: string): string {
  const clauses = line.replaceAll(ASIDE, "").split(/(?=[;.] |, (?:or|as) )/);
  return clauses
    .filter((clause) => !QUOTED.test(clause))
    .join("")
    .replace(/^[;.,] /, "");
}
