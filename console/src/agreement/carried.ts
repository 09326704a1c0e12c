import type { Flow, Plan } from "./plan";

/** What the flow's module reads, and what made the product that it runs with. */
export function carried(plan: Plan, flow: Flow): Flow["fields"] {
  const maker = flow.runsWith ? plan.flows.find(({ makes }) => makes === flow.runsWith) : undefined;
  const all = [...flow.fields, ...(maker && maker !== flow ? carried(plan, maker) : [])];
  return all.filter((one, i) => all.findIndex((other) => other.collection === one.collection && other.field === one.field) === i);
}

/** True if a lookup by the flow returns the person's id: its recipient deposits what it finds people by. */
export const tellsId = (plan: Plan, flow: Flow): boolean =>
  flow.finds.length > 0 &&
  flow.finds.every(({ collection }) => plan.collections.some(({ name, from }) => name === collection && from.includes(flow.to)));
