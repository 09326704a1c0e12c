// Which files a flow gives, and which of them leave by links (src/agreement/sections/files.cc).
import { collectionNamed } from "./data-model";
import type { Field, Flow, Plan } from "./plan";

const isFile = (plan: Plan, { collection, field }: Field): boolean =>
  collectionNamed(plan, collection)?.fields.some(({ name, type }) => name === field && type === "file") ?? false;

export const givenFiles = (plan: Plan, flow: Flow): Field[] => flow.fields.filter((given) => given.form === "clear" && isFile(plan, given));

/** `name` is written as in entries: "posts.video". */
export const findGivenFile = (plan: Plan, flow: Flow, name: string | undefined): Field | undefined =>
  givenFiles(plan, flow).find(({ collection, field }) => `${collection}.${field}` === name);

/** The files that anybody who holds one of the flow's links can download. */
export const linkedFiles = (plan: Plan, flow: Flow): Field[] => (flow.links ? givenFiles(plan, flow) : []);
