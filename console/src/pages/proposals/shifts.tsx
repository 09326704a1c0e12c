import type { VNode } from "preact";

import { type Analysis, type Cell, cellsOf } from "../../agreement/analysis";
import type { Plan } from "../../agreement/plan";
import { MARKS } from "../../agreement/sheet";
import { Claim, useAnalyses } from "../../parts/analysis";
import { MarkSign } from "../../parts/marks";
import { plain } from "../../parts/plain";
import { Table } from "../../parts/table";
import { useWords } from "../../state";

interface Shift {
  category: string;
  party: string;
  was: Cell | undefined;
  now: Cell | undefined;
}

const markOf = (cell: Cell | undefined): number => (cell ? MARKS.indexOf(cell.mark) : -1);

/** Which category reaches which party in another form than before; what is new or tells more stands first. */
function shiftsOf(before: Analysis, after: Analysis): Shift[] {
  const was = cellsOf(before, 0), now = cellsOf(after, 0);
  return [...new Set([...now.keys(), ...was.keys()])].flatMap((key) => {
    const [category = "", party = ""] = key.split(" "), one = { category, party, was: was.get(key), now: now.get(key) };
    return one.was?.mark === one.now?.mark && one.was?.forms.toSorted().join() === one.now?.forms.toSorted().join() && one.was?.by === one.now?.by ? [] : [one];
  }).toSorted((a, b) => (markOf(b.now) - markOf(b.was)) - (markOf(a.now) - markOf(a.was)));
}

/** What a version changes about who learns what, from the program's analyses of both. A draft brings its own. */
export function Shifts({ before, after, draft }: { before: Plan; after?: Plan; draft?: Analysis | undefined }): VNode | null {
  const { t: { proposals: { shifts: t }, agreement, marks, colon }, term, form, list } = useWords();
  const [was, now = draft] = useAnalyses(after ? [before, after] : [before]).value ?? [];
  const shifts = was && now ? shiftsOf(was, now) : [];
  if (shifts.length === 0) return null;
  const show = (cell: Cell | undefined): VNode => (cell
    ? <><MarkSign mark={cell.mark} /> {marks[cell.mark]![0]}{cell.mark === "generalised" && colon + list(cell.forms.map(form))}{cell.by && <small> {agreement.because.alone[cell.by]}</small>}</>
    : <span class="soft">{agreement.never}</span>);
  return (
    <>
      <Table name={t.title} class="shifts stacked" hasCaption heads={[agreement.data, t.to, t.was, t.now]}>
        {shifts.map(({ category, party, was, now }) => (
          <tr key={`${category} ${party}`}>
            <th scope="row">{term(category)}</th><td data-label={t.to} class="whole">{plain(party)}</td><td data-label={t.was}>{show(was)}</td><td data-label={t.now}>{show(now)}</td>
          </tr>
        ))}
      </Table>
      <Claim />
    </>
  );
}
