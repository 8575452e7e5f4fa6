/**
 * One core, named 'a', whose peers the test plays by writing their messages. That reaches the states
 * which correct peers seldom or never cause. For a cluster of cores, see ../unit/group.ts.
 */
import { type Configuration, initialConfiguration } from '../../src/configuration/configuration.ts';
import { type CoreOptions, RaftCore } from '../../src/core/core.ts';
import type { RaftEvent, Ready, SequencedWrite } from '../../src/core/events.ts';
import type { RaftMessage } from '../../src/core/message.ts';
import type { HardState, LogPosition } from '../../src/log/raft-log.ts';
import { ELECTION_MS, SETTINGS } from '../unit/group.ts';
import { acknowledgement, at, DISKS, voteResponse } from './messages.ts';

export interface Start extends Partial<HardState> {
  /** @default a, b and c */
  readonly voters?: string;
  readonly learners?: string;
  /** The last compacted entry. */
  readonly base?: LogPosition;
  /** The terms of the entries after `base`. */
  readonly terms?: readonly number[];
  readonly settings?: Partial<CoreOptions>;
}

/** Each letter is a member, with its disk from `DISKS`. */
export function configurationOf(voters = 'abc', learners = ''): Configuration {
  const placeOf = (id: string) => [id, { disk: DISKS[id], address: '', maxMessageBytes: 0 }];
  const places = Object.fromEntries([...voters, ...learners].map(placeOf));
  return { ...initialConfiguration([...voters]), learners: [...learners], places };
}

export class LoneCore {
  readonly core: RaftCore;
  /** Whether writes complete only on `persist`. */
  hasSlowDisk = false;
  /** The hard state of the completed writes. */
  stored: HardState | undefined;
  /** The effects of the latest call of a method, with those of the writes and applies that it caused. */
  #effects: Ready[] = [];
  readonly #writes: SequencedWrite[] = [];
  #nowMs = 0;

  constructor({ voters, learners, base = at(0, 0), terms = [], settings, ...hard }: Start = {}) {
    const runs = terms.map((term, nth) => ({ firstIndex: base.index + nth + 1, term }));
    this.core = new RaftCore({
      ...SETTINGS,
      self: 'a',
      consecutiveTerms: true,
      recovered: {
        hardState: { term: terms.at(-1) ?? base.term, votedFor: undefined, ...hard },
        base,
        lastIndex: base.index + terms.length,
        terms: runs.filter(({ term }, nth) => term !== terms[nth - 1]),
        configurations: [{ index: base.index, configuration: configurationOf(voters, learners) }],
      },
      ...settings,
    });
  }

  /** The values of one kind of effect, from the latest call. */
  effects(kind: keyof Ready): unknown[] {
    return this.#effects.flatMap((ready): unknown => ready[kind] || []);
  }

  /** The messages of the latest call. */
  sent(kind?: RaftMessage['kind']): (RaftMessage & { readonly to: string })[] {
    return this.#effects
      .flatMap(({ messages }) => messages.map(({ to, message }) => ({ to, ...message })))
      .filter((message) => kind === undefined || message.kind === kind);
  }

  step(event: RaftEvent): this {
    this.#effects = [];
    this.#run(event);
    return this;
  }

  receive(from: string, message: RaftMessage): this {
    return this.step({ kind: 'message', from, message, nowMs: this.#nowMs });
  }

  tick(ms: number, random = 0): this {
    this.#nowMs += ms;
    return this.step({ kind: 'time', nowMs: this.#nowMs, random });
  }

  timeout(random = 0): this {
    return this.tick(2 * ELECTION_MS, random);
  }

  read(id: number): this {
    return this.step({ kind: 'read', id, nowMs: this.#nowMs });
  }

  propose(count = 1): this {
    const proposal = { kind: 'command', command: new Uint8Array(1), tag: undefined } as const;
    return this.step({ kind: 'propose', proposals: new Array(count).fill(proposal) });
  }

  /** Completes the oldest pending write. */
  persist(): this {
    this.#effects = [];
    this.#completeWrite();
    return this;
  }

  /** Wins the pre-vote, and so becomes a candidate in the next term. */
  campaign(): this {
    this.timeout();
    return this.#collect('pre-vote-response', this.core.term + 1);
  }

  /** Wins an election. Its first entry is not committed yet. */
  win(): this {
    return this.campaign().#collect('vote-response', this.core.term);
  }

  /** Wins an election, and commits its first entry on all members. */
  lead(): this {
    this.win();
    for (const peer of Object.keys(this.core.status().peers)) this.acknowledgeAll(peer);
    return this;
  }

  acknowledgeAll(peer: string): this {
    return this.receive(peer, acknowledgement(this.core.term, this.core.end));
  }

  #collect(kind: 'pre-vote-response' | 'vote-response', term: number): this {
    const { role, end, configuration } = this.core;
    for (const voter of configuration.voters.slice(1)) {
      if (this.core.role === role) this.receive(voter, voteResponse(kind, term, end));
    }
    return this;
  }

  #run(event: RaftEvent): void {
    this.core.step(event);
    const ready = this.core.ready();
    if (ready === undefined) return;

    this.#effects.push(ready);
    if (ready.write) this.#writes.push(ready.write);
    if (ready.write && !this.hasSlowDisk) this.#completeWrite();
    if (ready.apply) this.#run({ kind: 'applied', index: ready.apply.lastIndex });
  }

  #completeWrite(): void {
    const { sequence, term, index, hardState } = this.#writes.shift()!;
    this.stored = hardState ?? this.stored;
    this.#run({ kind: 'persisted', sequence, term, index });
  }
}
