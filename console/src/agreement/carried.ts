import type { Flow, Plan } from "./plan";

/** What the flow's module reads, and what made the product that it runs with. */
export function carried(plan: Plan, flow: Flow): Flow["fields"] {
  const chain = new Set([flow]);
  for (const { runsWith } of chain) for (const maker of plan.flows) if (runsWith && maker.makes === runsWith) chain.add(maker);
  const all = [...chain].flatMap(({ fields }) => fields);
  return all.filter((one, i) => all.findIndex((other) => other.collection === one.collection && other.field === one.field) === i);
}

/** True if a lookup by the flow returns the person's id: its recipient deposits what it finds people by. */
export const tellsId = (plan: Plan, flow: Flow): boolean =>
  flow.finds.length > 0 &&
  flow.finds.every(({ collection }) => plan.collections.some(({ name, from }) => name === collection && from.includes(flow.to)));
