import type { Secrets } from "./secrets.js";

// People who do not exist, so that the feed and the support desk have something to show.

/** Only these two can log in, with the same password. The first is a moderator. */
export const MEMBER = { handle: "mira.lind", email: "mira@example.com", password: "twelve seconds" };
export const SECOND_MEMBER = { handle: "ben.abara", email: "ben.abara@example.com" };

export const PEOPLE_COUNT = 300;
const FIRST = ["Ada", "Ben", "Carmen", "Dilan", "Emi", "Farid", "Greta", "Hugo", "Ines", "Jun", "Kaya", "Leo", "Mina", "Noor", "Otis", "Pia", "Rosa", "Sami", "Tess", "Umar"];
const LAST = ["Abara", "Berg", "Castillo", "Dunn", "Eriksen", "Fontaine", "Gupta", "Haddad", "Ito", "Jansen", "Kowalski", "Larsen", "Moreau", "Novak", "Okafor"];
const SPOKEN = ["en", "en", "en", "es", "es", "zh-Hans", "de", "fr", "pt", "ja", "ko"];

/** As `holdfast import` takes it. Mail addresses and phone numbers are reserved for examples. */
export async function peopleAsCsv(secrets: Secrets): Promise<string> {
  const rows = [
    "subject,handle,name,email,phone,birthdate,language,joined,password,role",
    `p-0,${MEMBER.handle},Mira Lind,${MEMBER.email},+1 415 555 0100,1994-05-17,en,2025-03-02,${await secrets.hash(MEMBER.password)},moderator`,
  ];
  for (let i = 1; i < PEOPLE_COUNT; ++i) {
    const [first, last] = [FIRST[i % FIRST.length] ?? "", LAST[Math.floor(i / FIRST.length)] ?? ""];
    const two = (number: number) => String(number + 1).padStart(2, "0");
    const handle = `${first}.${last}`.toLowerCase();
    rows.push(
      [
        `p-${i}`, handle, `${first} ${last}`, `${handle}@example.com`, `+1 415 555 01${two(i % 98)}`, `${1950 + ((i * 37) % 58)}-${two((i * 5) % 12)}-${two((i * 11) % 28)}`,
        SPOKEN[i % SPOKEN.length], `${2022 + (i % 4)}-${two((i * 7) % 12)}-${two((i * 3) % 28)}`,
        handle === SECOND_MEMBER.handle ? await secrets.hash(MEMBER.password) : "", "",
      ].join(),
    );
  }
  return rows.join("\n") + "\n";
}
