import type { VNode } from "preact";

import type { Plan } from "../agreement/plan";
import { HANDOVER_MARK } from "../log/api";
import { MarkSign } from "../parts/marks";
import { plain } from "../parts/plain";
import { useWidth } from "../parts/width";
import { useWords } from "../state";
import { isOfWorkload, type Lane, type Recipient } from "./lanes";

/** All bands together are at most this wide. */
const BANDS = 170;
const BAND_MIN = 3;
/** Connections cannot be compared with releases, so a workload's band has one width. */
const BAND_OF_WORKLOAD = 12;
const LANE = 40;
const HEAD = 34;
const LINE = 15;
const PAD = 14;
const ZONE_GAP = 46;
const EDGE = 6;
/** A mark with the gap after it. */
const MARK = 19;

let ruler: CanvasRenderingContext2D | null | undefined;
/** `size`: of the font, as the style sheet has it. */
function widthOf(text: string, size: number): number {
  ruler ??= document.createElement("canvas").getContext("2d");
  if (!ruler) return 0;
  ruler.font = `700 ${size}px ${getComputedStyle(document.body).fontFamily}`;
  return ruler.measureText(text).width;
}
/** Texts of a picture do not wrap: what has no room ends in an ellipsis. */
function fit(text: string, room: number, size: number): string {
  if (widthOf(text, size) <= room) return text;
  let end = text.length - 1;
  while (end > 0 && widthOf(`${text.slice(0, end)}…`, size) > room) end--;
  return `${text.slice(0, end)}…`;
}

interface Placed {
  lane: Lane;
  /** Of the band's middle, at the recipient and in custody. */
  y: number;
  from: number;
  width: number;
}

interface Layout {
  heads: { recipient: Recipient; y: number }[];
  bands: Placed[];
  custody: { top: number; height: number };
  border: number;
  height: number;
}

/** `linesOf`: what is said of a lane on a phone. */
function place(recipients: Recipient[], isNarrow: boolean, linesOf: (lane: Lane) => number): Layout {
  const total = recipients.flatMap(({ lanes }) => lanes).reduce((sum, { passage }) => sum + passage.releases, 0);
  const bandOf = ({ passage, endpoint }: Lane): number =>
    (passage.releases ? Math.max((BANDS * passage.releases) / total, BAND_MIN) : passage.connections === undefined && endpoint?.kind !== "origin" ? 0 : BAND_OF_WORKLOAD);
  const heads: Layout["heads"] = [], bands: Placed[] = [];
  let y = PAD + 18;
  const add = (recipient: Recipient): void => {
    heads.push({ recipient, y: y + 14 });
    y += HEAD;
    for (const lane of recipient.lanes) {
      const width = bandOf(lane), lines = isNarrow ? linesOf(lane) - 1 : 0;
      const height = Math.max(LANE + lines * LINE, width + (lane.refused > 0 ? 26 : 10)); // what was refused ends beneath its band
      bands.push({ lane, y: y + (height - lines * LINE) / 2, from: 0, width });
      y += height;
    }
    y += PAD;
  };
  recipients.filter(({ abroad }) => !abroad).forEach(add);
  const inCustody = bands.length; // for what follows the border is crossed
  const thickness = recipients.flatMap(({ lanes }) => lanes).reduce((sum, lane) => sum + bandOf(lane) + 6, 0);
  const custody = { top: PAD + 24, height: Math.max(thickness + 56, 110) };
  y = Math.max(y, custody.top + custody.height + PAD);
  const border = y + ZONE_GAP / 2 - 6;
  y += ZONE_GAP;
  recipients.filter(({ abroad }) => abroad).forEach(add);
  let from = custody.top + 48;
  for (const band of bands) {
    band.from = from + band.width / 2;
    from += band.width + 6;
  }
  return { heads, bands, custody, border: inCustody === bands.length ? 0 : border, height: y };
}

/** Custody at the left, who receives at the right; below the dashed line another country begins. */
export function BorderPicture({ plan, recipients, link, isHeld }: { plan: Plan; recipients: Recipient[]; link: (lane: Lane) => string; isHeld: (lane: Lane) => boolean }): VNode {
  const { t, home, channel, countries, number, party } = useWords();
  const [element, width] = useWidth<HTMLDivElement>();
  const isNarrow = width < 620;
  const left = isNarrow ? 82 : 170, right = isNarrow ? 168 : 330;
  const end = width - right;
  const curve = ({ from, y }: Placed): string => {
    const middle = (left + end) / 2;
    return `M${left} ${from}C${middle} ${from} ${middle} ${y} ${end} ${y}`;
  };
  const says = (lane: Lane): string[] => {
    const { passage, refused } = lane;
    if (isOfWorkload(lane)) {
      const traffic = passage.connections === 0 ? t.workloads.someTraffic : (lane.endpoint?.kind === "logs" ? t.workloads.logs.reads : t.workloads.connections)(number(passage.connections ?? 0));
      return [lane.endpoint?.kind === "origin" || lane.endpoint?.kind === "staff" ? t.workloads.browser.uncounted : traffic, ...(isHeld(lane) ? [t.orders.mark] : [])];
    }
    if (isHeld(lane) && !passage.releases) return [t.orders.mark];
    return [
      ...(passage.releases || !refused ? [t.border[lane.flow.startsWith(HANDOVER_MARK) ? "times" : "releases"](passage.releases, number(passage.releases))] : []),
      ...(refused ? [t.border.refused(refused, number(refused))] : []),
      ...(isHeld(lane) ? [t.orders.mark] : []),
    ];
  };
  const layout = place(recipients, isNarrow, (lane) => says(lane).length);
  const trustee = plan.parties.find(({ role }) => role === "trustee")?.name ?? "";
  // Of several forms each has its strand, all of one width. They are areas, since a wide line has no room for a narrow bend.
  const strands = ({ lane, from, y, width }: Placed): VNode[] => {
    const names = lane.marks.length ? lane.marks.map((mark) => `band band-${mark}`) : ["band"];
    const middle = (left + end) / 2, wide = width / names.length;
    return names.map((name, i) => {
      const start = from - width / 2 + i * wide, stop = y - width / 2 + i * wide;
      return <path key={name} class={name} d={`M${left} ${start}C${middle} ${start} ${middle} ${stop} ${end} ${stop}v${wide}C${middle} ${stop + wide} ${middle} ${start + wide} ${left} ${start + wide}Z`} />;
    });
  };
  return (
    <div class="picture" ref={element}>
      {width > 0 && (
        <svg width={width} height={layout.height} viewBox={`0 0 ${width} ${layout.height}`} role="group" aria-label={t.border.picture}>
          {layout.border > 0 && (
            <g aria-hidden="true">
              <rect class="away" x="0" y={layout.border} width={width} height={layout.height - layout.border} rx="6" />
              <path class="line" d={`M0 ${layout.border}H${width}`} />
              <text class="zone" x="10" y={layout.border + 20}>{t.border.abroad}</text>
            </g>
          )}
          <text class="zone" x="10" y="20" aria-hidden="true">{t.border.home(home(plan))}</text>
          {layout.bands.map((band) => {
            const { lane } = band;
            const name = channel(lane.flow);
            const start = end + 8, afterMarks = start + (lane.marks.length && lane.marks.length * MARK + 3);
            // On a phone the name needs the whole line, and the marks stand in the next one.
            const text = isNarrow ? start : afterMarks;
            return (
              <g key={lane.key}>
                <a href={link(lane)} aria-label={`${name} ${says(lane).join(", ")}, ${party(lane.party)}`}>
                  <rect class="hit" x={end} y={band.y - LANE / 2} width={right} height={LANE} />
                  {band.width > 0 && <g class="bands">{strands(band)}</g>}
                  {band.width === 0 && lane.isInForce && <path class="band idle" d={curve(band)} />}
                  {lane.refused > 0 && (
                    <g class="stopped">
                      <path d={`M${end} ${band.y + band.width / 2 + 4}h${isNarrow ? -26 : -60}`} />
                      <path class="stop" d={`M${end - (isNarrow ? 26 : 60)} ${band.y + band.width / 2 - 2}v12`} />
                    </g>
                  )}
                  <text>
                    <tspan x={text} y={band.y - 2}>{fit(name, width - text - EDGE, 14)}</tspan>{" "}
                    {(isNarrow ? says(lane).map((part, i, all) => part + (i + 1 < all.length ? ", " : "")) : [says(lane).join(", ")]).map((part, i) => (
                      <tspan key={i} class={lane.refused || isHeld(lane) ? "count refused" : "count"} x={i === 0 ? afterMarks : text} y={band.y + 14 + i * LINE}>{part}</tspan>
                    ))}
                  </text>
                </a>
                {lane.marks.map((mark, i) => <MarkSign key={mark} mark={mark} x={start + i * MARK} y={band.y + (isNarrow ? 2 : -15)} />)}
              </g>
            );
          })}
          {layout.heads.map(({ recipient, y }) => {
            const name = party(recipient.name), room = right - 8 - EDGE, where = isNarrow ? "" : countries(recipient.countries);
            const shown = fit(name, room, 15), rest = where && fit(where, room - 8 - widthOf(name, 15), 12.5);
            return (
              <text key={recipient.lanes[0]!.key} class="party" x={end + 8} y={y}>
                {shown !== name && <title>{name}</title>}
                {shown}
                {shown === name && rest.length > 3 && <tspan class="count" dx="8">{rest}</tspan>}
              </text>
            );
          })}
          <g aria-hidden="true">
            <rect class="custody" x="1" y={layout.custody.top} width={left - 1} height={layout.custody.height} rx="8" />
            <text class="party" x="12" y={layout.custody.top + 22}>{fit(plain(trustee), left - 12 - EDGE, 15)}</text>
            <text class="count" x="12" y={layout.custody.top + 38}>{isNarrow ? "" : t.border.custody}</text>
          </g>
        </svg>
      )}
    </div>
  );
}
