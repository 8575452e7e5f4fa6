/**
 * A cluster of cores without drivers. The test controls time, message delivery and the completion
 * of disk writes.
 */

import { initialConfiguration, type MemberChange } from '../../src/configuration/configuration.ts';
import { type CoreOptions, RaftCore } from '../../src/core/core.ts';
import type { Apply, Load, Ready, SequencedWrite } from '../../src/core/events.ts';
import { decodeMessage, encodeMessage, type RaftMessage } from '../../src/core/message.ts';
import { RaftError } from '../../src/errors.ts';
import type { LogEntry } from '../../src/log/entry.ts';
import type { HardState, TermRun } from '../../src/log/raft-log.ts';

export const ELECTION_MS = 100;

export const SETTINGS: Omit<CoreOptions, 'self' | 'recovered'> = {
  appliedIndex: 0,
  nowMs: 0,
  random: 0,
  incarnation: 0,
  electionTimeoutMs: ELECTION_MS,
  heartbeatIntervalMs: 10,
  electionPriority: 1,
  leaseReads: false,
  maxClockDrift: 0.1,
  maxBatchBytes: 10_000,
  maxInFlightMessages: 8,
  maxInFlightBytes: 100_000,
  maxUncommittedBytes: 1_000,
  maxCacheBytes: 100_000,
};

export interface Envelope {
  readonly from: string;
  readonly to: string;
  readonly message: RaftMessage;
}

export interface Start {
  /** The terms of the entries 1, 2, 3, ... that this member has on disk. */
  readonly terms?: readonly number[];
  readonly hardState?: HardState;
  readonly settings?: Partial<CoreOptions>;
  /** The node starts empty, outside the configuration. */
  readonly joins?: boolean;
}

export class Member {
  readonly core: RaftCore;
  readonly applied: number[] = [];
  readonly applies: Apply[] = [];
  /** Entries that it had to read from disk for followers. */
  readonly loads: Load[] = [];
  readonly reads: number[] = [];
  readonly refusals: string[] = [];
  readonly writes: SequencedWrite[] = [];
  readonly entries: LogEntry[] = [];

  constructor(id: string, voters: readonly string[], { terms = [], hardState, settings }: Start) {
    const runs: TermRun[] = [];
    for (const [i, term] of terms.entries()) {
      if (term !== terms[i - 1]) runs.push({ firstIndex: i + 1, term });
      this.entries.push({ index: i + 1, term, kind: 'no-op', command: new Uint8Array(0) });
    }
    this.core = new RaftCore({
      self: id,
      recovered: {
        hardState: hardState ?? { term: terms.at(-1) ?? 0, votedFor: undefined },
        base: { index: 0, term: 0 },
        lastIndex: terms.length,
        terms: runs,
        configurations: [{ index: 0, configuration: initialConfiguration(voters) }],
      },
      ...SETTINGS,
      ...settings,
    });
  }

  /** The terms of its log, from the first entry on. */
  get terms(): number[] {
    const { firstIndex, lastIndex } = this.core.status();
    const terms: number[] = [];
    for (let i = firstIndex; i <= lastIndex; i += 1) terms.push(this.core.termAt(i)!);
    return terms;
  }
}

export class Group {
  readonly members: Map<string, Member> = new Map();
  /** Sent and neither delivered nor dropped. */
  inFlight: Envelope[] = [];
  nowMs = 0;
  /** Members whose writes complete only on `persist`. */
  readonly slowDisks: Set<string> = new Set();
  /** Members whose applies complete only on `finish`. */
  readonly slowMachines: Set<string> = new Set();
  readonly #down = new Set<string>();

  constructor(starts: Readonly<Record<string, Start>>) {
    const voters = Object.keys(starts).filter((id) => !starts[id]!.joins);
    for (const [id, start] of Object.entries(starts)) {
      this.members.set(id, new Member(id, start.joins ? [] : voters, start));
    }
  }

  member(id: string): Member {
    return this.members.get(id)!;
  }

  core(id: string): RaftCore {
    return this.member(id).core;
  }

  /** Fires the election timer of `id` only. */
  timeout(id: string, random = 0): void {
    this.nowMs += 2 * ELECTION_MS;
    this.#step(id, { kind: 'time', nowMs: this.nowMs, random });
  }

  /** Time passes for `id`. */
  tick(id: string, ms: number): void {
    this.nowMs += ms;
    this.#step(id, { kind: 'time', nowMs: this.nowMs, random: 0 });
  }

  propose(id: string, bytes = 1): void {
    const proposal = { kind: 'command', command: new Uint8Array(bytes), tag: undefined } as const;
    this.#step(id, { kind: 'propose', proposals: [proposal] });
  }

  /** `'voter d'`, `'learner d'`, `'remove d'`. */
  change(id: string, ...changes: readonly `${MemberChange['type']} ${string}`[]): void {
    const parsed = changes.map((change) => {
      const [type, member] = change.split(' ') as [MemberChange['type'], string];
      return { type, id: member };
    });
    this.ask(id, parsed);
  }

  ask(id: string, parsed: readonly MemberChange[]): void {
    const empty = { command: new Uint8Array(0), tag: undefined };
    const proposal = { kind: 'configuration', changes: parsed, ...empty } as const;
    this.#step(id, { kind: 'propose', proposals: [proposal] });
  }

  read(id: string, read: number): void {
    this.#step(id, { kind: 'read', id: read, nowMs: this.nowMs });
  }

  receive(to: string, from: string, message: RaftMessage): void {
    this.#step(to, { kind: 'message', from, message, nowMs: this.nowMs });
  }

  /** Completes all pending writes of `id`, or the first `count`. */
  persist(id: string, count: number = Number.POSITIVE_INFINITY): void {
    const { writes } = this.member(id);
    const done = writes.splice(0, count).at(-1);
    if (done === undefined) return;
    const { sequence, term, index } = done;
    this.#step(id, { kind: 'persisted', sequence, term, index });
  }

  /** Completes the apply in progress on `id`. */
  finish(id: string): void {
    this.#step(id, { kind: 'applied', index: this.member(id).applies.at(-1)!.lastIndex });
  }

  /** Messages to and from `id` are lost from here on. */
  cut(...ids: string[]): void {
    for (const id of ids) this.#down.add(id);
  }

  heal(): void {
    this.#down.clear();
  }

  /** Delivers messages until none is in flight. */
  settle(): void {
    for (let rounds = 0; this.inFlight.length > 0; rounds += 1) {
      if (rounds > 1_000) throw new Error('the cluster does not quiesce');
      this.deliver();
    }
  }

  /** Delivers the messages in flight that match `which`, and keeps the rest. */
  deliver(which: (envelope: Envelope) => boolean = () => true): void {
    const inFlight = this.inFlight;
    this.inFlight = inFlight.filter((envelope) => !which(envelope));
    for (const envelope of inFlight.filter(which)) {
      if (this.#down.has(envelope.from) || this.#down.has(envelope.to)) continue;
      if (!this.members.has(envelope.to)) continue;
      // Round-trip through the wire format, so that every test also exercises the codec.
      this.receive(envelope.to, envelope.from, decodeMessage(encodeMessage(envelope.message)));
    }
  }

  drop(which: (envelope: Envelope) => boolean = () => true): void {
    this.inFlight = this.inFlight.filter((envelope) => !which(envelope));
  }

  elect(id: string): void {
    this.timeout(id);
    this.settle();
    if (this.core(id).role !== 'leader') throw new Error(`${id} was not elected`);
  }

  #step(id: string, event: Parameters<RaftCore['step']>[0]): void {
    const member = this.member(id);
    member.core.step(event);
    for (let ready = member.core.ready(); ready !== undefined; ready = member.core.ready()) {
      this.#carryOut(id, member, ready);
    }
  }

  #carryOut(id: string, member: Member, ready: Ready): void {
    for (const { to, message } of ready.messages) this.inFlight.push({ from: id, to, message });
    for (const { id: read } of ready.reads) member.reads.push(read);
    for (const { refusal } of ready.proposed) {
      if (refusal instanceof RaftError) member.refusals.push(refusal.refusal ?? refusal.code);
      else if (refusal) member.refusals.push(refusal);
    }
    if (ready.write !== undefined) {
      for (const entry of ready.write.entries) {
        member.entries.length = entry.index - 1;
        member.entries.push(entry);
      }
      member.writes.push(ready.write);
      if (!this.slowDisks.has(id)) this.persist(id);
    }
    if (ready.apply !== undefined) {
      const { firstIndex, lastIndex } = ready.apply;
      for (let i = firstIndex; i <= lastIndex; i += 1) member.applied.push(i);
      member.applies.push(ready.apply);
      if (!this.slowMachines.has(id)) member.core.step({ kind: 'applied', index: lastIndex });
    }
    member.loads.push(...ready.loads);
    for (const { peer, firstIndex, lastIndex } of ready.loads) {
      const entries = member.entries.slice(firstIndex - 1, lastIndex);
      member.core.step({ kind: 'loaded', peer, entries });
    }
  }
}
