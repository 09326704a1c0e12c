import type { Entry } from "../../log/entry";
import { type Delegation, namesIn } from "../../log/staff";
import { callJson, type Who } from "../../session/session";

/** The delegations in force. A party also gets the names of its staff, and a member of staff their own name. */
export async function fetchDelegations(who?: Who): Promise<Delegation[]> {
  const { staff = [] } = await callJson<{ staff?: (Delegation & { receipt: number })[] }>("v1/orders");
  const nameOf = async ({ party, key, receipt }: (typeof staff)[number]): Promise<string | undefined> => {
    if (who?.staff) return who.staff.key === key ? who.staff.name : undefined;
    if (party !== who?.party) return undefined;
    // A suspended party cannot read private parts, but must still be able to revoke.
    return namesIn(await callJson<Entry>(`v1/entries/${receipt}/private`).catch(() => ({})))[0];
  };
  return Promise.all(staff.map(async (one) => ({ ...one, name: await nameOf(one) })));
}
