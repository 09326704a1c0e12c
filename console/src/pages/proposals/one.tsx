import { sha256 } from "@noble/hashes/sha2.js";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { toHex, utf8 } from "../../log/bytes";
import { ConfirmButton } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { Busy } from "../../parts/states";
import { Told } from "../../parts/told";
import type { Refusal } from "../../session/api";
import { signNote } from "../../session/key-file";
import { KeyForm } from "../../session/key-form";
import { call, refusalOf, useCall, type Who } from "../../session/session";
import { linkTo, type Open, refresh, useWords } from "../../state";
import { Document } from "../agreement";
import { NotForStaff } from "../staff/not-for-staff";
import { Adopt, type Adopted } from "./adopt";
import { Changes } from "./changes";
import { Decline, Declines } from "./decline";
import { checkDraft } from "./draft";
import { Preview } from "./preview";
import { fetchProposals, hasDeclined, undecidedOf, usePolledProposals } from "./proposal";
import { Shifts } from "./shifts";

/** The text of a note, or of a document that nobody signed yet: the signatures stand after the last blank line. */
function textOf(note: string): string {
  const blank = note.lastIndexOf("\n\n\u2014 ");
  return blank < 0 ? note : note.slice(0, blank + 1);
}

export function One({ id, who, log }: { id: string; who: Who; log: Open }): VNode {
  const { t: { proposals: t, custody, parties: { decline }, evidence: { number: entry } }, moment, list, number, party } = useWords();
  const [line, setLine] = useState(0);
  const [adopted, setAdopted] = useState<{ version: number; receipt: number }>();
  const [refusal, setRefusal] = useState<Refusal>();
  const [hasJust, setJust] = useState(false);
  // The text stays the same, but other parties sign, decline and withdraw while it is read.
  const status = useCall(fetchProposals, [JSON.stringify(usePolledProposals())]);
  const { value, refusal: unread, again: readAgain } = useCall(async () => {
    const text = textOf(await (await call(`v1/proposals/${id}`)).text());
    return { text, print: toHex(sha256(utf8.encode(text))), checked: await checkDraft(text) };
  }, [id]);
  const { again } = status, failed = unread ?? status.refusal;
  const back = <p><a href={linkTo("proposals")}>← {t.back}</a></p>;
  if (adopted) {
    return <section class="panel empty"><h1>✓ {t.adopted(adopted.version)}</h1><p><a class="button" href={linkTo("agreement")}>{t.text}</a> <a href={linkTo("evidence", { entry: adopted.receipt })}>{entry(number(adopted.receipt))}</a></p></section>;
  }
  if (!value || !status.value) {
    return failed ? <>{back}{failed.status === 404 ? <p class="panel empty">{t.gone}</p> : <RefusalPanel refusal={failed} again={() => { again(); readAgain(); }} />}</> : <Busy text="…" />;
  }
  const { text, print, checked } = value, proposal = status.value.find((one) => one.id === id);
  if (!proposal) return <>{back}<p class="panel empty">{t.gone}</p></>;
  const before = new Set(log.adoptions[0]!.text.split("\n"));
  const fresh = new Set(text.split("\n").flatMap((one, i) => (before.has(one) ? [] : [i + 1])));
  const signed = proposal["signed-by"], isSigned = signed.includes(who.party);
  const run = (act: () => Promise<unknown>): void => { setRefusal(undefined); act().catch((error: unknown) => setRefusal(refusalOf(error))); };
  const saveSigned = async (): Promise<void> => save("next.signed", "text/plain", await (await call(`v1/proposals/${id}`)).text());
  const own = isSigned && !who.staff && (hasJust ? <Told>✓ {t.signed}</Told> : <p class="good">✓ {t.signed}</p>);
  const done = ({ receipt }: Adopted): void => {
    setAdopted({ version: proposal.version ?? 0, receipt });
    void refresh();
  };
  return (
    <>
      {back}
      <h1>{plain(proposal.name ?? "")}, {t.version(proposal.version ?? 0)}</h1>
      <p class="lead">{t.by(party(proposal.by), moment(proposal.at))}</p>
      <section class="panel">
        <dl class="facts">
          <div><dt>{t.signedBy}</dt><dd>{list(signed.map(plain)) || t.nobody}</dd></div>
          {undecidedOf(proposal).length > 0 && <div><dt>{t.toSign}</dt><dd>{list(undecidedOf(proposal).map(plain))}</dd></div>}
        </dl>
        <Declines proposal={proposal} />
        {proposal.complete && (
          <>
            {own}
            <p class="good"><b>✓ {t.complete}</b></p>
            {proposal["adopted-by"] ? (
              <>
                <button type="button" class="main" onClick={() => run(saveSigned)}>{custody.proposal.save}</button>
                <p class="soft small">{custody.proposal[proposal["adopted-by"]]}</p>
              </>
            ) : !who.staff && <Adopt id={id} plan={log.adoptions[0]!.plan} done={done} />}
          </>
        )}
      </section>
      {refusal && <RefusalPanel refusal={refusal} />}
      <h2>{t.changes}</h2>
      <Shifts before={log.adoptions[0]!.plan} draft={checked.analysis} />
      <Changes checked={checked} show={(to, isOld) => (isOld ? void (location.hash = linkTo("agreement", { line: to })) : setLine(to))} />
      <Preview sections={checked.preview} />
      <h2>{t.text}</h2>
      {print === id ? <p class="soft">{t.textMarked} {t.print} <code>{print}</code></p> : <p class="panel bad" role="alert">{t.otherText}</p>}
      <Document text={text} line={line} fresh={fresh} />
      {who.staff && <NotForStaff />}
      {!who.staff && !proposal.complete && print === id && (
        <>
          <h2>{t.sign}</h2>
          {isSigned ? own : !proposal["to-sign"].includes(who.party) ? <p class="soft">{t.notYou}</p> : (
            <>
              <p>{t.signText} {hasDeclined(proposal, who.party) && decline.signAnyway}</p>
              <div class="panel apart"><KeyForm label={t.signAs} only={who.party} instead="holdfast agreement sign" act={async (_, signer) => {
                await call(`v1/proposals/${id}/signatures`, { method: "POST", body: await signNote(text, signer) });
                setJust(true);
                again();
              }} /></div>
            </>
          )}
        </>
      )}
      {!who.staff && <Decline proposal={proposal} party={who.party} done={again} />}
      {!who.staff && (proposal.by === who.party || who.roles.includes("trustee")) && (
        <div class="after">
          <ConfirmButton label={t.withdraw} title={t.withdraw} action={t.withdrawSure} act={async () => { await call(`v1/proposals/${id}`, { method: "DELETE" }); location.hash = linkTo("proposals"); }}><p>{t.withdrawText}</p></ConfirmButton>
        </div>
      )}
    </>
  );
}
