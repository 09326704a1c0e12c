import type { VNode } from "preact";

import { useWords } from "../../state";

export function NotForStaff(): VNode {
  return <p class="panel">{useWords().t.staff.notDelegable}</p>;
}
