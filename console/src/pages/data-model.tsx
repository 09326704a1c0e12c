// The agreement's links to files, references, child records, indexes, withheld fields and legal holds, as tables.
import type { ComponentChildren, VNode } from "preact";

import { type Index, OWNER } from "../agreement/collections";
import { carriedByCount, carriedByQuery } from "../agreement/data-model";
import { linkedFiles } from "../agreement/files";
import type { Field, Flow, Plan } from "../agreement/plan";
import { capital, plain } from "../parts/plain";
import { Table } from "../parts/table";
import { useWords } from "../state";

interface Properties {
  plan: Plan;
  /** Scrolls to a line of the signed document. */
  show: (line: number) => void;
}

interface Row {
  name: string;
  line: number;
  cells: ComponentChildren[];
}

function Section({
  title,
  text,
  heads,
  rows,
  show,
}: { title: string; text: string; heads: string[]; rows: Row[] } & Pick<Properties, "show">): VNode | null {
  const { t } = useWords();
  if (rows.length === 0) return null;
  return (
    <>
      <h2>{title}</h2>
      <p class="soft">{text}</p>
      <Table name={title} class="data-model" heads={heads}>
        {rows.map(({ name, line, cells }, i) => (
          <tr key={i}>
            <th scope="row">
              {plain(name)}
              <button type="button" class="quiet" onClick={() => show(line)}>
                {t.agreement.line(line)}
              </button>
            </th>
            {cells.map((cell, column) => (
              <td key={column}>{cell}</td>
            ))}
          </tr>
        ))}
      </Table>
    </>
  );
}

/** The recipients of flows, each with the fields that its access reveals. */
function Recipients({ all }: { all: { flow: Flow; reveals: Field[] }[] }): VNode {
  const {
    t: {
      dataModel: { indexes: t, quoted },
    },
    list,
  } = useWords();
  if (all.length === 0) return <span class="soft">{t.ungranted}</span>;
  return (
    <ul>
      {all.map(({ flow, reveals }) => (
        <li key={flow.name}>
          {plain(flow.to)} <span class="soft">{t.through(plain(flow.name))}</span>
          {reveals.length > 0 && <small>{t.reveals(list(reveals.map(({ field }) => quoted(plain(field)))))}</small>}
        </li>
      ))}
    </ul>
  );
}

function FileLinks({ plan, show }: Properties): VNode {
  const { t: all, list, duration } = useWords();
  const t = all.files.links;
  const rows = plan.flows.flatMap((flow) => {
    if (!flow.links) return [];
    const names = linkedFiles(plan, flow).map(({ collection, field }) => plain(`${collection}.${field}`));
    const { line, seconds, cacheSeconds } = flow.links;
    const lifetime = (
      <>
        {duration(seconds)}
        {cacheSeconds > 0 && <small>{t.cached(duration(cacheSeconds))}</small>}
      </>
    );
    return [{ name: flow.name, line, cells: [list(names), plain(flow.to), lifetime] }];
  });
  return <Section title={t.title} text={t.text} heads={[t.flow, t.files, t.party, t.lifetime]} rows={rows} show={show} />;
}

function References({ plan, show }: Properties): VNode {
  const { collection, references: t } = useWords().t.dataModel;
  const rows = plan.collections.flatMap(({ name, fields }) =>
    fields.flatMap(({ name: field, line, onErasure }) => (onErasure ? [{ name, line, cells: [plain(field), t.effects[onErasure]] }] : [])),
  );
  return <Section title={t.title} text={t.text} heads={[collection, t.field, t.onErasure]} rows={rows} show={show} />;
}

function Children({ plan, show }: Properties): VNode {
  const { collection, children: t } = useWords().t.dataModel;
  const rows = plan.collections.flatMap(({ name, parent }) =>
    parent ? [{ name, line: parent.line, cells: [plain(parent.collection), plain(parent.field), parent.isSameSubject ? t.same : t.anybody] }] : [],
  );
  return <Section title={t.title} text={t.text} heads={[collection, t.parent, t.field, t.owner]} rows={rows} show={show} />;
}

function Finds({ index: { by, sort, order, isUnique, hasRanges, words, prefixes } }: { index: Index }): VNode {
  const {
    t: {
      dataModel: { indexes: t, owner, quoted },
      colon,
    },
    list,
  } = useWords();
  const terms = by.map((term) => (term === OWNER ? owner : quoted(plain(term))));
  const searched = [...words, ...prefixes].map((field) => quoted(plain(field)));
  if (searched.length > 0) terms.push((words.length > 0 ? t.words : t.prefixes)(list(searched)));
  return (
    <>
      {terms.length === 0 ? t.all : t.by(list(terms))}
      <small>{sort ? t.sorted[order] + colon + quoted(plain(sort)) : t.orders[order]}</small>
      {hasRanges && <small>{t.ranges}</small>}
      {isUnique && <small>{t.unique}</small>}
    </>
  );
}

function Indexes({ plan, show }: Properties): VNode {
  const t = useWords().t.dataModel.indexes;
  const granted = (name: string, access: "queries" | "counts", carriedBy: typeof carriedByQuery): VNode => (
    <Recipients
      all={plan.flows.flatMap((flow) =>
        flow[access].filter((grant) => grant.name === name).map((grant) => ({ flow, reveals: carriedBy(plan, grant) })),
      )}
    />
  );
  const rows = plan.collections.flatMap((collection) =>
    collection.indexes.map((index) => {
      const name = `${collection.name}.${index.name}`;
      return {
        name,
        line: index.line,
        cells: [<Finds index={index} />, granted(name, "queries", carriedByQuery), granted(name, "counts", carriedByCount)],
      };
    }),
  );
  return <Section title={t.title} text={t.text} heads={[t.index, t.finds, t.queries, t.counts]} rows={rows} show={show} />;
}

function Withholdings({ plan, show }: Properties): VNode {
  const {
    t: {
      dataModel: { withheld: t, collection, owner, reason, quoted },
    },
    list,
  } = useWords();
  const rows = plan.collections.flatMap(({ name, withholdings }) =>
    withholdings.map((one) => ({
      name,
      line: one.line,
      cells: [
        capital(list(one.fields.map((field) => (field === OWNER ? t.ownerId : quoted(plain(field)))))),
        capital(list(one.from.map((role) => (role === OWNER ? owner : t.named(plain(role)))))) || t.everybody,
        plain(one.reason),
      ],
    })),
  );
  return <Section title={t.title} text={t.text} heads={[collection, t.fields, t.from, reason]} rows={rows} show={show} />;
}

function LegalHolds({ plan, show }: Properties): VNode {
  const {
    t: {
      dataModel: { holds: t, collection, reason },
    },
    holdBasis,
    holdDuration,
  } = useWords();
  const rows = plan.collections.flatMap(({ name, legalHold: hold }) => {
    if (!hold) return [];
    const readers = plan.flows.filter(
      ({ readsHolds, fields, counts }) => readsHolds && [...fields, ...counts].some((one) => one.collection === name),
    );
    const cells = [
      holdBasis(hold.basis),
      holdDuration(hold.hours * 3600),
      plain(hold.reason),
      <Recipients all={readers.map((flow) => ({ flow, reveals: [] }))} />,
    ];
    return [{ name, line: hold.line, cells }];
  });
  return <Section title={t.title} text={t.text} heads={[collection, t.basis, t.duration, reason, t.readers]} rows={rows} show={show} />;
}

export function DataModel(properties: Properties): VNode {
  return (
    <>
      <FileLinks {...properties} />
      <Indexes {...properties} />
      <References {...properties} />
      <Children {...properties} />
      <Withholdings {...properties} />
      <LegalHolds {...properties} />
    </>
  );
}
