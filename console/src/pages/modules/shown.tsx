import type { ComponentChildren, VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { isSignerOf, mayWithdraw, releaseQuorumOf } from "../../agreement/approvals";
import type { Plan } from "../../agreement/plan";
import { ConfirmButton } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { save } from "../../parts/save";
import { numbers, Table } from "../../parts/table";
import { Told } from "../../parts/told";
import { KeyForm } from "../../session/key-form";
import { callJson, type Who } from "../../session/session";
import { linkTo, useWords } from "../../state";
import type { Texts } from "../../text/en";
import { type Manifests, readCluster } from "../workloads/cluster-statement";
import { Comparison } from "../workloads/comparison";
import { Preparation } from "../workloads/preparation";
import { readPredicate } from "../workloads/predicate";
import { Release } from "../workloads/release";
import { type Envelope, join, keepSigned, payloadText, sign, signersIn, withKept } from "./envelope";
import { Withdrawal, type Withdrawn } from "./withdrawal";

export interface Module {
  /** Absent for a sealed module. */
  kind?: "workload";
  module: string;
  version: number;
  hash: string;
  state: string;
  size_bytes: number;
  submitted: { by: string; at: string };
  shown_to: string[];
  in_force?: { version: number; released: string };
}

/** Modules and the releases of workloads are approved in the same way, each on a page of its own. */
export type ReviewPage = "modules" | "workloads";
export const pageOf = ({ kind }: Module): ReviewPage => (kind === "workload" ? "workloads" : "modules");
export const reviewTexts = ({ modules, workloads }: Texts, page: ReviewPage): Texts["modules"] => (page === "workloads" ? { ...modules, ...workloads.review } : modules);

export interface ShownModule extends Module, Manifests {
  needs: string;
  to_be_shown_to: string[];
  envelope: Envelope;
  settings_in_force?: string;
  said: { predicate: { source: { root: string; files: number }; builder: string; compiler: string; flags: string[] } };
  report: {
    imports: string[]; exports: string[]; memory: { begins_bytes: number }; ready_ms: number; runs_good: boolean;
    /** `without_product`: what the program runs with in service, and was tried without. */
    runs: { flow: string; rows: number; output_bytes: number; took_us: number; good: boolean; ending: string; without_product?: string }[];
  };
}

function Facts({ rows }: { rows: [string, ComponentChildren][] }): VNode {
  return <dl class="facts">{rows.map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>;
}

/** What the agreement lets a program of this name do: the one thing that holds whatever it tries. */
function Does({ module, plan }: { module: string; plan: Plan }): VNode {
  const { t: common, term, terms, party } = useWords();
  const t = common.modules;
  const flows = plan.flows.filter((flow) => flow.module === module);
  const categoryOf = (collection: string, field: string): string =>
    plan.collections.find(({ name }) => name === collection)?.fields.find(({ name }) => name === field)?.category ?? field;
  if (flows.length === 0) return <p class="panel">{t.noFlow}</p>;
  return (
    <ul class="cards wide">
      {flows.map((flow) => (
        <li key={flow.name} class="card">
          <h3>{plain(flow.name)}</h3>
          <Facts rows={[
            [t.reads, terms([...new Set(flow.fields.map(({ collection, field }) => categoryOf(collection, field)))])],
            [t.gives, flow.makes ? t.keeps : flow.toSubject ? common.border.subjects(plain(flow.to)) : party(flow.to)], [t.uses, term(flow.use)],
          ]} />
        </li>
      ))}
    </ul>
  );
}

function Trial({ report }: { report: ShownModule["report"] }): VNode {
  const { t: { modules: t }, list, bytes, number, duration } = useWords();
  const failed = report.runs.filter(({ good }) => !good), missing = [...new Set(failed.flatMap(({ without_product: name }) => name ?? []))];
  const isExcused = failed.length > 0 && failed.every(({ without_product: name }) => name);
  return (
    <>
      <p class="soft">{t.trialText}</p>
      {isExcused ? <p><b>{t.without(list(missing.map(plain)))}</b></p> : <p class={report.runs_good ? "good" : "refused"}><b>{report.runs_good ? `✓ ${t.good}` : t.notGood}</b></p>}
      <Facts rows={[[t.imports, list(report.imports.map(plain)) || "–"], [t.exports, list(report.exports.map(plain))], [t.memory, bytes(report.memory.begins_bytes)], [t.ready, `${number(report.ready_ms)} ms`]]} />
      <Table name={t.trial} class="stacked" heads={[t.run.flow, ...numbers(t.run.rows, t.run.took, t.run.output), t.run.ending]}>
        {report.runs.map((run, i) => (
          <tr key={i}><th scope="row">{plain(run.flow)}</th><td data-label={t.run.rows} class="n">{number(run.rows)}</td>
            <td data-label={t.run.took} class="n">{duration(run.took_us / 1e6)}</td><td data-label={t.run.output} class="n">{bytes(run.output_bytes)}</td>
            <td data-label={t.run.ending} class={run.good || run.without_product ? "whole" : "refused"}><span lang="en">{plain(run.ending)}</span></td></tr>
        ))}
      </Table>
    </>
  );
}

function SealedModule({ shown, plan }: { shown: ShownModule; plan: Plan }): VNode {
  const { t: { modules: t }, number, bytes } = useWords();
  const { predicate } = shown.said;
  return (
    <>
      <h2>{t.does}</h2>
      <p class="soft">{t.doesText}</p>
      <Does module={shown.module} plan={plan} />
      <h2>{t.statement}</h2>
      <Facts rows={[
        [t.facts.file, <code key="c">{shown.hash}</code>], [t.facts.size, bytes(shown.size_bytes)], [t.facts.source, <code key="c">{plain(predicate.source.root)}</code>], [t.facts.files, number(predicate.source.files)],
        [t.facts.builder, plain(predicate.builder)], [t.facts.compiler, plain(predicate.compiler)], [t.facts.flags, <code key="c">{predicate.flags.map(plain).join(" ") || "–"}</code>],
      ]} />
      <h2>{t.trial}</h2>
      <Trial report={shown.report} />
    </>
  );
}

/** Everything about one program, and what this party can do about it. */
export function Shown({ shown, plan, who, again, withdrawn }: { shown: ShownModule; plan: Plan; who: Who; again: () => void; withdrawn: (done: Withdrawn) => void }): VNode {
  const { t: common, moment, list, number, party } = useWords();
  const page = pageOf(shown), t = reviewTexts(common, page);
  const [envelope, setEnvelope] = useState(() => withKept(shown.hash, shown.envelope));
  const add = (next: Envelope): void => { setEnvelope(next); keepSigned(shown.hash, next); };
  const [hasJust, setJust] = useState(false);
  const [isOther, setOther] = useState(false);
  const [done, setDone] = useState<{ text: string; receipt: number }>();
  const signed = signersIn(envelope, plan);
  const cluster = useMemo(() => readCluster(shown.envelope, shown), [shown]);
  const quorum = releaseQuorumOf(plan, shown.module), missing = quorum.all.filter((name) => !signed.includes(name));
  const isWhole = missing.length === 0 && signed.length >= quorum.any;
  const isSigner = isSignerOf(plan, quorum, who.party);
  const name = `${plain(shown.module)}, ${t.version(shown.version)}`;
  const act = (path: string, options: Parameters<typeof callJson>[1], then: (receipt: number) => void): Promise<void> =>
    callJson<{ receipt: number }>(path, options).then(({ receipt }) => { keepSigned(shown.hash); then(receipt); });
  const load = async (file: File | undefined): Promise<void> => {
    if (!file) return;
    try {
      const both = join(envelope, JSON.parse(await file.text()) as Envelope);
      setOther(!both);
      if (both) add(both);
    } catch {
      setOther(true);
    }
  };
  return (
    <>
      <p><a href={linkTo(page)}>← {t.back}</a></p>
      <h1>{name}</h1>
      <p class="lead">{t.submitted(party(shown.submitted.by), moment(shown.submitted.at))} · {t.states[shown.state] ?? plain(shown.state)}</p>
      {shown.in_force && <p class="good">✓ {t.running(shown.in_force.version, moment(shown.in_force.released))}</p>}
      <section class="panel">
        <Facts rows={[[t.signed, list(signed.map(plain)) || t.nobody], [t.shown, list(shown.shown_to.map(plain)) || t.nobody]]} />
        <p>{isWhole ? <b class="good">✓ {t.whole}</b> : t.missing(list(missing.map(plain)))}</p>
        {shown.to_be_shown_to.some((name) => !shown.shown_to.includes(name)) && <p>{t.seen(list(shown.to_be_shown_to.filter((name) => !shown.shown_to.includes(name)).map(plain)))}</p>}
      </section>
      {shown.kind === "workload" && shown.state === "submitted" && <Preparation name={shown.module} hash={shown.hash} />}
      {shown.kind === "workload" && <Comparison name={shown.module} hash={shown.hash} isSubmitted={shown.state === "submitted"} />}
      {shown.kind === "workload" ? <Release key={shown.state} name={shown.module} envelope={envelope} settingsInForce={shown.settings_in_force} isSubmitted={shown.state === "submitted"} cluster={cluster} plan={plan} /> : <SealedModule shown={shown} plan={plan} />}

      {shown.state !== "superseded" && shown.state !== "in force" && cluster?.isIntact !== false && (
        <>
          {isSigner && (!cluster || cluster.manifests) && !readPredicate(envelope).isOutline && !signed.includes(who.party) && (
            <>
              <h2>{t.sign}</h2>
              <p>{t.signText}</p>
              <pre tabIndex={0} aria-label={t.statement}>{plain(payloadText(envelope))}</pre>
              <div class="panel apart"><KeyForm label={t.signAs} only={who.party} instead={`holdfast ${shown.kind ?? "module"} sign`} act={async (_, signer) => { add(await sign(envelope, signer)); setJust(true); }} /></div>
            </>
          )}
          {signed.includes(who.party) && envelope !== shown.envelope && (hasJust ? <Told>✓ {t.signedNow}</Told> : <p class="good">✓ {t.signedNow}</p>)}
          <p class="soft apart">{t.othersText}</p>
          <p class="buttons">
            <button type="button" onClick={() => save(`${shown.module}.statement`, "application/json", JSON.stringify(envelope))}>{t.saveSigned}</button>
            <label class="button">{t.others}<input type="file" class="hidden" onChange={(event) => { void load(event.currentTarget.files?.[0]); event.currentTarget.value = ""; }} /></label>
          </p>
          {isOther && <p class="verdict bad" role="alert">{t.otherFile}</p>}
          <section class="panel apart">
            <h2>{t.release}</h2>
            <p>{t.releaseText}</p>
            <ConfirmButton label={t.release} title={t.release + common.colon + name} action={t.releaseSure} look="main" isReady={isWhole}
              act={() => act(`v1/modules/${shown.hash}/release`, { method: "POST", body: envelope }, (receipt) => { setDone({ text: t.released, receipt }); again(); })}><p>{t.releaseText}</p></ConfirmButton>
          </section>
        </>
      )}
      {mayWithdraw(plan, shown.module, who.party) && <Withdrawal key={shown.state} shown={shown} name={name} isCluster={Boolean(cluster)} t={t} send={(query, text) => act(`v1/modules/${shown.hash}${query}`, { method: "DELETE" }, (receipt) => withdrawn({ receipt, text }))} />}
      {done && <p class="verdict good" role="status"><b>✓ {done.text}</b> <a href={linkTo("evidence", { entry: done.receipt })}>{t.entry(number(done.receipt))}</a></p>}
    </>
  );
}
