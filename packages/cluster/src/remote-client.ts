/**
 * A client over parts that it was handed: a process that uses a cluster and is no member of it.
 *
 * It knows some members and asks one of them; that one asks the leader where only the leader can
 * help. See served-reads.ts for how it reads many keys.
 */
import type { Clock } from '@ds/clock';
import { RaftClient } from '@ds/raft';
import { compareBytes } from '@ds/storage';
import type { Transport } from '@ds/transport';
import type { Change, ClusterJournal, Entry } from './cluster.ts';
import { openClientJournal } from './cluster-journal.ts';
import { decodeEntry, decodePage, encodeQuestion, type Page } from './read-messages.ts';
import { ClusterSession } from './cluster-api.ts';

export interface RemoteClientOptions {
  /** Members to ask, the first one first. */
  readonly servers: readonly string[];
  /** Closes with the client. */
  readonly transport: Transport;
  readonly clock: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
  /** As for members. */
  readonly leaseMs?: number | undefined;
  readonly onProblem: (problem: string) => void;
}

/**
 * Later pages show what the member has: the first one has shown what was written before. A member
 * that is cut off from the others, or was removed, cannot answer for long: the client asks another.
 */
const RECENT = { maxStalenessMs: 5_000 };

export class RemoteClient extends ClusterSession {
  readonly #client: RaftClient;
  readonly #transport: Transport;
  readonly #random: () => number;

  constructor({ onProblem, leaseMs, ...options }: RemoteClientOptions) {
    const { transport, clock, random = Math.random } = options;
    const text = 'calls have waited for 10 seconds: a majority of the members has to be up';
    const client = new RaftClient({ ...options, random, onProblem: () => onProblem(text) });
    super({ self: transport.self, client, clock, random, leaseMs, onProblem });
    this.#client = client;
    this.#transport = transport;
    this.#random = random;
  }

  protected async find(key: string, signal: AbortSignal): Promise<Entry | undefined> {
    const question = encodeQuestion({ kind: 'entry', key });
    return decodeEntry(key, await this.#client.query(question, { signal }));
  }

  protected async findAll(prefix: string, signal: AbortSignal): Promise<readonly Entry[]> {
    const found = new Map<string, Entry>();
    for await (const { isFirst, state, changes } of this.#pages(prefix, false, signal)) {
      if (isFirst) found.clear();
      for (const change of changes) {
        if (change.value === undefined) found.delete(change.key);
        else found.set(change.key, change);
      }
      if (state === 'complete') break;
    }
    const encoder = new TextEncoder();
    return [...found.values()]
      .map((entry) => ({ entry, bytes: encoder.encode(entry.key) }))
      .sort((a, b) => compareBytes(a.bytes, b.bytes))
      .map(({ entry }) => entry);
  }

  protected async *follow(prefix: string, signal: AbortSignal): AsyncGenerator<Change> {
    const told = new Map<string, number>();
    /** What was told, and not yet found again since another member is asked. */
    let missing = new Set<string>();
    for await (const { isFirst, state, version, changes } of this.#pages(prefix, true, signal)) {
      if (isFirst) missing = new Set(told.keys());
      for (const change of changes) {
        missing.delete(change.key);
        const isGone = change.value === undefined;
        if (told.get(change.key) === (isGone ? undefined : change.version)) continue;
        if (isGone) told.delete(change.key);
        else told.set(change.key, change.version);
        yield change;
      }
      if (state !== 'complete') continue;
      for (const key of missing) {
        told.delete(key);
        yield { key, value: undefined, version };
      }
      missing.clear();
    }
  }

  protected openJournal(clock: Clock): ClusterJournal {
    return openClientJournal({
      clock,
      propose: (command, options) => this.apply(command, options),
      query: async (journal, { signal }) => {
        const question = encodeQuestion({ kind: 'journal', question: journal });
        return this.#client.query(question, { signal: this.ended(signal) });
      },
    });
  }

  protected closeRest(): Promise<void> {
    return this.#transport.close();
  }

  /** One page after the other; from the first one again when another member has to be asked. */
  async *#pages(
    prefix: string,
    goesOn: boolean,
    signal: AbortSignal,
  ): AsyncGenerator<Page & { readonly isFirst: boolean }> {
    for (;;) {
      // Drawn, not counted: a member may still have a reading of a former life of this client.
      const id = `${this.self} ${this.#random()}`;
      let member = '';
      for (let page = 0; ; page += 1) {
        const question = encodeQuestion({ kind: 'page', id, member, page, goesOn, prefix });
        const options = page === 0 ? { signal } : { signal, ...RECENT };
        const answer = decodePage(await this.#client.query(question, options));
        if (answer.state === 'lost') break;
        member = answer.member;
        yield { ...answer, isFirst: page === 0 };
      }
    }
  }
}
