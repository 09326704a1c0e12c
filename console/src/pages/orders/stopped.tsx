import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { powerFor } from "../../log/staff";
import { lazily } from "../../parts/lazily";
import { useLinkedTask } from "../../parts/linked-task";
import { plain } from "../../parts/plain";
import { may as hasPower, useSession, type Who } from "../../session/session";
import { type Open, useRoute, useWords } from "../../state";
import { keepWaiting, noteIn, useWaiting } from "./kept";
import { type About, type Emergency, mayLift, maySign, nameOf, type Task } from "./order";
import { hasAny, isUrgent, StandingList, type Stands } from "./standing";

const Give = lazily(() => import("./give"));
const Tickets = lazily(() => import("../tickets/tickets"));
const Waiting = lazily(() => import("./waiting"));

/** The flows that are shut now, if this party may open them. */
function toOpen(plan: Plan, party: string, emergencies: Emergency[]): string[] {
  const isOpen = (name: string): boolean => emergencies.some(({ flow, state }) => flow === name && state === "open");
  const shut = plan.flows.filter(({ by, name }) => by === "emergency" && !isOpen(name)).map(({ name }) => name);
  return maySign(plan, party, { does: "open", what: "flow", name: "", lasts: "" }) ? shut : [];
}
/** What this party can do about something that stands. */
function taskAbout(plan: Plan, who: Who, about: About): Task | undefined {
  const { party } = who;
  if (!("flow" in about)) return !who.staff && about.says.startsWith("suspend ") && mayLift(plan, party, about) ? { does: "resume", about } : undefined;
  const does = about.state === "open" ? "close" : "review";
  return hasPower(who, powerFor(does)) && maySign(plan, party, { does, what: "emergency", name: about.order }, about) ? { does, about } : undefined;
}

/** What stands stopped, in plain words, with the way to stop more and to let it go on for whoever may; then the tickets. */
export function Stopped({ log, ...stands }: { log: Open } & Stands): VNode | null {
  const { t: { orders: t } } = useWords();
  const session = useSession(), plan = log.adoptions[0]!.plan;
  // A form keeps its values while its party signs in again.
  const who = "who" in session && session.who.party ? session.who : undefined;
  const [task, setTask] = useState<Task>();
  // A link brings an order that others signed.
  const handed = useRoute().get("order"), waiting = useWaiting();
  useEffect(() => void (handed && keepWaiting(noteIn(handed) || handed)), [handed]); // a link that was cut off is told as no order
  // Everybody may stop their own certificates.
  const may = who && hasPower(who, "suspend") && (maySign(plan, who.party, { does: "suspend", what: "party", name: "" }) ? t.tasks.stop : !who.staff && t.stopCertificate);
  const flows = who && !who.staff ? toOpen(plan, who.party, stands.emergencies) : [];
  useLinkedTask(["stop", "close", "review"], who !== undefined && stands.isKnown, (does, route) => {
    const party = plan.parties.find(({ name }) => name === route.get("party"))?.name;
    const emergency = stands.emergencies.find(({ order }) => order === route.get("emergency"));
    const next = who && emergency && taskAbout(plan, who, emergency);
    if (does === "stop" && party && may === t.tasks.stop) setTask({ does, party });
    else if (next?.does === does) setTask(next);
  });
  return (
    <>
      {waiting && <Waiting log={log} stands={stands} />}
      {(hasAny(stands) || may || task) && (
        <section class={isUrgent(stands) ? "panel stopped-now" : hasAny(stands) ? "panel" : "stop-way"} aria-label={t.title}>
          <StandingList {...stands} action={(one) => {
            const next = who && taskAbout(plan, who, one);
            return next && <button type="button" onClick={() => setTask(next)}>{t.tasks[next.does]} …<span class="hidden"> {plain(nameOf(one))}</span></button>;
          }} />
          {may && (
            <p class="buttons">
              <button type="button" class={may === t.tasks.stop ? "danger" : ""} onClick={() => setTask({ does: "stop" })}>{may} …</button>
              {flows.length > 0 && <button type="button" onClick={() => setTask({ does: "open", flows })}>{t.tasks.open} …</button>}
            </p>
          )}
          {task && who && <Give key={who.party} plan={plan} who={who} task={task} standing={stands.standing} close={() => setTask(undefined)} done={stands.again} />}
        </section>
      )}
      {([...plan.flows, ...plan.workloads].some(({ request }) => request) || plan.workloads.some(({ staff }) => staff)) && <Tickets key={who?.party} log={log} who={who} />}
    </>
  );
}
