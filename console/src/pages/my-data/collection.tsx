import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Words } from "../../text";
import { CollectionNotes } from "./collection-notes";
import { FileValue } from "./file";
import { type Collection, fieldsOf, type FieldTypes, fileOf, toText, type Value } from "./held";

const SHOWN = 10;

/** What a field is called: its category in words, or its own name where several have the same. */
function labelOf(collection: Collection, field: string, { term, called }: Words): string {
  const category = collection.categories[field];
  const isAlone = Object.values(collection.categories).filter((one) => one === category).length === 1;
  return category && isAlone && !collection["on-erasure"]?.[field] ? term(category) : called(field);
}

/** Some values are long texts; the others stay in one line. */
const LINE = 32;

export function CollectionCard({ person, name, collection, types }: { person: string; name: string; collection: Collection; types: FieldTypes }): VNode {
  const words = useWords(), { t: { myData: t, dataModel: { mine } }, list, called, day, moment, number, duration } = words;
  const [isWhole, setWhole] = useState(false);
  const { records } = collection, keep = collection["kept-for-seconds"];
  const isOthers = records.every((record) => record.as);
  // A field that only names the person would repeat the column of roles.
  const names = fieldsOf(collection).filter((field) => records.some((record) => field in record.fields && !record.as?.includes(field)));
  const notShown = <span class="soft">{mine.notShown}</span>;
  const label = isOthers ? `${called(name)} (${mine.title})` : called(name);
  const write = (field: string, value: Value | undefined): string => {
    if (types[field] === "duration" && typeof value === "number") return duration(value);
    const text = toText(value, t.held.yes, t.held.no);
    if (["raw text", "json", "subject"].includes(types[field] ?? "")) return plain(text);
    if (/^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text)) return moment(text);
    return /^\d{4}-\d\d-\d\d$/.test(text) ? day(`${text}T12:00`) : plain(text);
  };
  const show = (field: string, value: Value | undefined): VNode | string => {
    const file = fileOf(value, types[field]);
    return file ? <FileValue key={file.id} subject={person} file={file} /> : write(field, value);
  };
  if (records.length === 0) {
    return <section class="panel" aria-label={label}><h3>{called(name)}</h3><CollectionNotes collection={collection} /></section>;
  }
  const [only] = records;
  if (records.length === 1 && only?.deposited && only.key === undefined && !isOthers) {
    return (
      <section class="panel" aria-label={called(name)}>
        <h3>{called(name)}</h3>
        <dl class="facts">
          {names.map((field) => <div key={field}><dt>{labelOf(collection, field, words)}</dt><dd>{show(field, only.fields[field])}</dd></div>)}
        </dl>
        <p class="soft small">{t.held.since(day(only.deposited))} {keep && t.held.until(day(Date.parse(only.deposited) + keep * 1000))}</p>
        <CollectionNotes collection={collection} />
      </section>
    );
  }
  const sorted = records.toReversed();
  return (
    <>
      <div class="scroll" tabIndex={0} role="region" aria-label={label}>
        <table>
          <caption>{called(name)} ({t.held.records(records.length, number(records.length))})</caption>
          <thead><tr>{isOthers && <><th scope="col">{mine.owner}</th><th scope="col">{mine.role}</th></>}{names.map((field) => <th key={field} scope="col">{labelOf(collection, field, words)}</th>)}<th scope="col">{t.held.when}</th></tr></thead>
          <tbody>
            {(isWhole ? sorted : sorted.slice(0, SHOWN)).map(({ subject, as: roles, deposited, fields }, i) => (
              <tr key={i}>
                {roles && <><td>{subject === undefined ? notShown : plain(subject)}</td><td>{list(roles.map(called))}</td></>}
                {names.map((field) => <td key={field} class={write(field, fields[field]).length < LINE ? "form" : ""}>{show(field, fields[field])}</td>)}<td class="form">{deposited ? day(deposited) : notShown}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="soft small">{keep && t.held.keep(number(Math.round(keep / 86_400)))}</p>
      <CollectionNotes collection={collection} />
      {!isWhole && records.length > SHOWN && <p><button type="button" onClick={() => setWhole(true)}>{t.held.more(number(records.length))}</button></p>}
    </>
  );
}
