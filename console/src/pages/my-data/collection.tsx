import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { ownText, plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Words } from "../../text";
import { CollectionNotes } from "./collection-notes";
import { FileValue } from "./file";
import { type Collection, fieldsOf, type FieldTypes, fileOf, type Kept, toText, type Value } from "./held";
import { useNames } from "./use-names";

const SHOWN = 10;

function write(value: Value | undefined, type: string | undefined, { t, day, moment, duration }: Words): VNode | string {
  if (type === "duration" && typeof value === "number") return duration(value);
  const text = toText(value, t.myData.held.yes, t.myData.held.no);
  if (text && type === "time") return moment(text);
  if (text && type === "date") return day(`${text}T12:00`);
  return type === "subject" ? plain(text) : <bdi class="lines">{ownText(text)}</bdi>;
}

interface Properties {
  person: string;
  name: string;
  /** The name of the records' key. */
  keyName: string;
  collection: Collection;
  types: FieldTypes;
}

/** The records of one collection, each as a list of values: a table would not fit a phone. */
export function Records({ person, name, keyName, collection, types }: Properties): VNode {
  const words = useWords(), { t: { myData: t, dataModel: { mine }, colon }, list, day, number } = words, names = useNames();
  const [isWhole, setWhole] = useState(false);
  const { records } = collection, keep = collection["kept-for-seconds"], order = fieldsOf(collection);
  const isSingle = ({ key, as: roles }: Kept): boolean => key === undefined && !roles;
  const show = (field: string, value: Value | undefined): VNode | string => {
    const file = fileOf(value, types[field]);
    return file ? <FileValue key={file.id} subject={person} file={file} /> : write(value, types[field], words);
  };
  const item = (record: Kept, i: number): VNode => {
    const { subject, as: roles, key, deposited, fields } = record;
    return (
      <li key={i} class="record">
        <dl class="facts">
          {roles && <div><dt>{mine.owner}</dt><dd>{subject === undefined ? <span class="soft">{mine.notShown}</span> : plain(subject)}</dd></div>}
          {roles && <div><dt>{mine.role}</dt><dd>{list(roles.map((role) => names.field(name, role)))}</dd></div>}
          {order.filter((field) => field in fields && !roles?.includes(field)).map((field) => (
            <div key={field}><dt>{names.field(name, field)}</dt><dd>{show(field, fields[field])}</dd></div>
          ))}
        </dl>
        <p class="soft small">
          {deposited ? t.held.since(day(deposited)) : `${t.held.when}${colon}${mine.notShown}.`}{" "}
          {keep && deposited && isSingle(record) && t.held.until(day(Date.parse(deposited) + keep * 1000))}
          {key !== undefined && names.field(name, keyName) + colon + plain(key)}
        </p>
      </li>
    );
  };
  return (
    <>
      <ul>{records.toReversed().slice(0, isWhole ? undefined : SHOWN).map(item)}</ul>
      {!isWhole && records.length > SHOWN && <p><button type="button" onClick={() => setWhole(true)}>{(collection.omitted ? t.held.some : t.held.more)(number(records.length))}</button></p>}
      {collection.omitted && <p class="soft small">{t.held.partial}</p>}
      {keep && !records.every(isSingle) && <p class="soft small">{t.held.keep(number(Math.round(keep / 86_400)))}</p>}
      <CollectionNotes name={name} collection={collection} />
    </>
  );
}
