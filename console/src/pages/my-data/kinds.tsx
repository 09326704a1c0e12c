import type { VNode } from "preact";

import { collectionNamed } from "../../agreement/data-model";
import type { Plan } from "../../agreement/plan";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Records } from "./collection";
import { Fold } from "./fold";
import { countOf, type Held, typesOf } from "./held";
import { useNames } from "./use-names";

/** An app's database can have hundreds of tables. The rest are behind one more line. */
const LINES_MAX = 14;

/** The person's own records in a collection, and other people's that refer to them. */
function Kind({ held, plan, name }: { held: Held; plan: Plan; name: string }): VNode {
  const { t, number, term } = useWords();
  const names = useNames();
  const [own, others] = [held.collections, held["referenced-in"] ?? {}].map((all) => (Object.hasOwn(all, name) ? all[name] : undefined));
  const count = countOf(own) + countOf(others);
  const common = { person: held.subject, name, keyName: collectionNamed(plan, name)?.key || "id", types: typesOf(plan, name) };
  return (
    <Fold title={names.collection(name)} note={count > 0 ? t.myData.held.records(count, number(count)) : t.mySummary.kinds.withheld}>
      {own && countOf(own) > 0 && <Records {...common} collection={own} />}
      {others && (
        <section class="others">
          <h4>{t.dataModel.mine.title}</h4>
          <p class="soft small">{t.dataModel.mine.text}</p>
          <Records {...common} collection={others} />
        </section>
      )}
      <details class="small">
        <summary>{t.mySummary.kinds.technical}</summary>
        <ul class="warnings">
          {Object.entries({ ...others?.categories, ...own?.categories }).map(([field, category]) => (
            <li key={field}>
              {names.field(name, field) + t.colon}
              <code>{plain(`${name}.${field}`)}</code> ({term(category)})
            </li>
          ))}
        </ul>
      </details>
    </Fold>
  );
}

/** A line for each kind of data, in the agreement's order. */
export function Kinds({ held, plan }: { held: Held; plan: Plan }): VNode {
  const { t, number } = useWords();
  const own = Object.entries(held.collections).flatMap(([name, collection]) => (countOf(collection) > 0 ? [name] : []));
  const stored = [...own, ...Object.keys(held["referenced-in"] ?? {})];
  const declared = plan.collections.map(({ name }) => name).filter((name) => stored.includes(name));
  const lines = [...new Set([...declared, ...stored])].map((name) => <Kind key={name} held={held} plan={plan} name={name} />);
  const rest = lines.length > LINES_MAX ? lines.splice(LINES_MAX - 1) : [];
  return (
    <section aria-labelledby="kinds">
      <h2 id="kinds">{t.myData.held.title}</h2>
      {own.length === 0 && <p class="panel">{t.myData.held.nothing}</p>}
      <div class="fold-lines">
        {lines}
        {rest.length > 0 && (
          <Fold title={t.mySummary.kinds.more} note={number(rest.length)}>
            {rest}
          </Fold>
        )}
      </div>
    </section>
  );
}
