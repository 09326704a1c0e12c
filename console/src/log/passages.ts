import type { Plan } from "../agreement/plan";
import { findEndpoint, labelOf } from "../agreement/workloads";
import { ENDPOINT_MARK, HANDOVER_MARK, type Passage, TREND } from "./api";
import type { Share } from "./countries";
import { disclosedBy, handoverOf, isMailedToNobody, keyOf, placeOf } from "./disclosed";
import type { Entry } from "./entry";
import { isWithheld } from "./private";
import { refusalOf } from "./tally";

interface Open extends Passage {
  met: Set<string>;
  given: Set<string>;
  unmasked: Set<string>;
}

/** Counts what went through, flow by flow and party by party. */
export class Passages {
  private readonly all = new Map<string, Open>();
  /** Exact counts by party and place. They release no record, so they have no passage. */
  private readonly counts = new Map<string, Share & { counts: number }>();
  /** Each entry is described by the version that it names. */
  plans: Plan[] = [];

  constructor(
    private readonly since: number,
    private readonly until: number,
  ) {}

  add(entry: Entry): void {
    const refusal = refusalOf(entry);
    if (refusal) {
      const { refused } = this.of(entry, entry.flow, entry.party), key = `${refusal.operation} ${refusal.reason}`;
      refused[key] = (refused[key] ?? 0) + refusal.requests;
    }
    switch (entry.kind) {
      case "released":
      case "aggregate.released":
      case "subject.exported":
      case "sign-in.mailed":
      case "session.opened": {
        const handover = handoverOf(entry);
        if ((!handover && entry.to === undefined) || isMailedToNobody(entry)) return;
        const passage = handover ? this.of(entry, HANDOVER_MARK + handover, entry.to ?? entry.party) : this.of(entry, entry.flow, entry.to);
        if (isWithheld(entry)) passage.isPartial = true;
        passage.releases++;
        passage.records += entry.records ?? 0;
        passage.bytes += entry.size ?? 0;
        if (entry.subject) passage.met.add(entry.subject);
        const gives = entry.file === undefined ? entry.gives : disclosedBy(undefined, entry);
        for (const fields of Object.values(gives ?? {})) for (const form of Object.values(fields)) passage.given.add(form);
        // A lookup, a query, a page with its record keys and a handover reveal more than `gives`.
        const besides = entry.collection || entry.query ? Object.keys(disclosedBy(this.planOf(entry), { ...entry, gives: {} })) : [];
        if (handover || entry.lookup || besides.length > 0) passage.given.add("clear");
        this.addClearFields(passage, entry);
        const part = Math.floor(((Date.parse(entry.at) - this.since) / (this.until - this.since)) * TREND);
        passage.trend[Math.min(Math.max(part, 0), TREND - 1)]!++;
        return;
      }
      case "query.answered":
        return this.addCount(entry);
      case "workload.connected":
      case "workload.reserved":
      case "workload.traffic":
        return this.addTraffic(entry);
      case "workload.log-read":
        if (entry.ticket !== undefined) this.addLogRead(entry);
        return;
      case "run.failed": {
        const passage = this.of(entry, entry.flow, this.planOf(entry)?.flows.find(({ name }) => name === entry.flow)?.to ?? entry.party);
        passage.failed = (passage.failed ?? 0) + 1;
      }
    }
  }

  result(): Passage[] {
    return Array.from(this.all.values(), ({ met, given, unmasked, ...passage }) => ({ ...passage, people: met.size, forms: [...given], clear: [...unmasked].sort() }));
  }

  /** What went to a party, counted as the report counts it: exports and links are not releases, and workload traffic has no figures. */
  shares(): Share[] {
    const passed = [...this.all.values()].flatMap(({ flow, party, place, releases, records, bytes, met, isPartial, connections }): Share[] => {
      const to = { party, countries: place?.countries ?? [] };
      if (connections !== undefined) return [{ ...to, isWorkload: true }];
      if (releases === 0) return [];
      return [{ ...to, people: met, isPartial, ...(flow.startsWith(HANDOVER_MARK) ? { handovers: releases } : { releases, records, bytes }) }];
    });
    return [...passed, ...this.counts.values()];
  }

  private addClearFields({ unmasked }: Open, entry: Entry): void {
    for (const [collection, fields] of Object.entries(disclosedBy(this.planOf(entry), entry))) {
      for (const [field, form] of Object.entries(fields)) if (form === "clear") unmasked.add(`${collection}.${field}`);
    }
  }

  private addCount(entry: Entry): void {
    const place = placeOf(this.planOf(entry), entry.party), key = `${entry.party}\n${keyOf(place)}`;
    const share = this.counts.get(key) ?? { party: entry.party, countries: place?.countries ?? [], counts: 0 };
    this.counts.set(key, share);
    if (entry.result === "count") share.counts++; // an empty query makes its party a recipient too
  }

  /** An outbound connection counts by its own entry. Bytes and inbound connections count by the gateway's totals. */
  private addTraffic(entry: Entry): void {
    const endpoint = findEndpoint(this.planOf(entry)?.workloads.find(({ name }) => name === entry.workload), entry.destination ?? entry.endpoint);
    // An entry that breaks the agreement is still shown, under the names that it states.
    const label = endpoint ? labelOf(endpoint) : `${entry.workload} → ${entry.destination ?? entry.endpoint}`;
    const passage = this.of(entry, ENDPOINT_MARK + label, entry.to ?? endpoint?.party);
    if (isWithheld(entry)) passage.isPartial = true;
    const connections = entry.kind === "workload.connected" ? 1 : endpoint?.kind === "port" ? (entry.connections ?? 0) : 0;
    passage.connections = (passage.connections ?? 0) + connections;
    passage.bytes += entry.sent ?? 0;
  }

  private addLogRead(entry: Entry): void {
    const passage = this.of(entry, ENDPOINT_MARK + labelOf({ workload: entry.workload ?? "", name: "logs", address: "" }), entry.party);
    if (isWithheld(entry)) passage.isPartial = true;
    passage.connections = (passage.connections ?? 0) + 1;
    passage.bytes += entry.size ?? 0;
  }

  private planOf({ agreement }: Entry): Plan | undefined {
    return this.plans.find(({ version }) => version === agreement);
  }

  private of(entry: Entry, flow = "", party = ""): Open {
    const place = placeOf(this.planOf(entry), party), key = `${party}\n${flow}\n${keyOf(place)}`;
    const known = this.all.get(key);
    if (known) return known;
    const fresh: Open = {
      flow, party, ...(place && { place }), releases: 0, records: 0, bytes: 0, people: 0, forms: [], clear: [], refused: {}, trend: Array<number>(TREND).fill(0), met: new Set(), given: new Set(),
      unmasked: new Set(),
    };
    this.all.set(key, fresh);
    return fresh;
  }
}
