/**
 * Reads and replaces the chain's view (its list of members) in the authority, the external `Kv`
 * that stores it. Rejects a view that does not match this node's disk.
 *
 * The view's random `chain` is the installation id. A disk stores it before it accepts any entry.
 *
 * Invariant: a node that holds data never acts on a view of another chain, nor on one that is older
 * than a view which it or a peer is known to have seen.
 */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { KvError, type KvProblem, type Version } from '@ds/kv';
import type { ReplicaLog } from '../log/replica-log.ts';
import { type LeaseStart, leaseStart } from './lease.ts';
import type { Settings } from './options.ts';
import { decodeView, encodeView, initialView, isSameView, type View } from './view.ts';

export interface StoredView {
  readonly view: View;
  readonly version: Version;
  /** The time before the call that read or wrote the view. */
  readonly startedAt: LeaseStart;
}

/** The parts of the node that its authority consults. */
interface Owner {
  readonly view: View | undefined;
  readonly knownEpoch: number;
  readonly closing: AbortController;
  /** Forgets the view, before an empty disk is bound to another chain. */
  leave(): void;
}

const RECOVER = 'or call recoverView() to rebuild the view from the nodes';

export class Authority {
  /** The installation id of this disk. Undefined until a view has been read. */
  chain: string | undefined;
  /** Why the latest read was rejected, and the view that it found. */
  rejection: { readonly problem: KvProblem; readonly view: View | undefined } | undefined;
  readonly #settings: Settings;
  readonly #log: ReplicaLog;
  readonly #owner: Owner;
  readonly #closed: AbortSignal;
  /** The latest epoch of this chain that a peer has announced. */
  #heardEpoch = 0;

  constructor(settings: Settings, log: ReplicaLog, owner: Owner) {
    this.#settings = settings;
    this.#log = log;
    this.#owner = owner;
    this.#closed = owner.closing.signal;
    const { state } = log;
    if (state?.length) this.chain = new TextDecoder('utf-8', { ignoreBOM: true }).decode(state);
  }

  noteEpoch(epoch: number): void {
    this.#heardEpoch = Math.max(this.#heardEpoch, epoch);
  }

  /** The least epoch that a linearizable read which starts now can return. */
  leastEpoch(): number {
    return Math.max(this.#heardEpoch, this.#owner.knownEpoch);
  }

  /** Whatever view the authority holds. */
  async peek(): Promise<StoredView | undefined> {
    const { authority, viewKey, cluster, clock } = this.#settings;
    const startedAt = leaseStart(clock);
    const entry = await this.#call((signal) =>
      authority.get(viewKey, { consistency: 'linearizable', signal }),
    );
    return entry && { view: decodeView(entry.value, cluster), version: entry.version, startedAt };
  }

  /**
   * Reads the view, and creates it if the chain is new. Resolves with undefined if the caller must
   * read again, as after losing the race to create it.
   * @throws {KvError} `KV_REJECTED` for a view that is missing, foreign or rolled back
   */
  async read(): Promise<StoredView | undefined> {
    const { cluster, nodes, random } = this.#settings;
    const least = this.leastEpoch();
    let stored = await this.peek();
    if (this.chain === undefined) {
      stored ??= await this.replace(initialView(cluster, randomId(random), nodes), undefined);
      if (stored === undefined) return undefined;
      await this.#bind(stored.view.chain);
    } else if (stored && stored.view.chain !== this.chain && this.#log.isDisposable) {
      // This disk is bound to another chain but holds no data, as when it was first started against
      // the wrong authority. It has nothing to lose, so bind it to this chain.
      this.#owner.leave();
      await this.#log.truncate(0);
      await this.#bind(stored.view.chain);
      return undefined;
    }
    const problem = this.objection(stored?.view, least);
    this.rejection = problem && { problem, view: stored?.view };
    if (problem) throw new KvError('KV_REJECTED', `${problem.message}; ${problem.remedy}`);
    return stored;
  }

  objection(view: View | undefined, leastEpoch: number): KvProblem | undefined {
    const { viewKey } = this.#settings;
    const holds = (found: string): string =>
      `the store belongs to chain ${this.chain}, but the authority holds ${found} under ${viewKey}`;
    if (view === undefined) {
      const remedy = `use the original authority, ${RECOVER}`;
      return { kind: 'stale-data', message: holds('nothing'), remedy };
    }
    if (view.chain !== this.chain) {
      const remedy = `restart ${this.#settings.self} on its own disk or on an empty one; if the disk is right, use the original authority, ${RECOVER}`;
      return { kind: 'foreign-disk', message: holds(`chain ${view.chain}`), remedy };
    }
    const current = this.#owner.view;
    // A restored authority can reach the same epoch again, with another view.
    const isFork = view.epoch === current?.epoch && !isSameView(view, current);
    if (view.epoch >= leastEpoch && !isFork) return undefined;
    const message = isFork
      ? `the authority holds a second view of epoch ${view.epoch}`
      : `the authority went back from epoch ${leastEpoch} to ${view.epoch}`;
    return { kind: 'stale-data', message, remedy: `restore its latest state, ${RECOVER}` };
  }

  async #bind(chain: string): Promise<void> {
    await this.#log.saveState(new TextEncoder().encode(chain));
    this.chain = chain;
    this.#heardEpoch = 0;
  }

  /** Writes `next` in the following epoch. Resolves with undefined if the view has changed. */
  async replace(next: View, expected: Version | undefined): Promise<StoredView | undefined> {
    const { authority, viewKey, clock } = this.#settings;
    const view = { ...next, epoch: next.epoch + 1 };
    const condition = expected === undefined ? 'absent' : { version: expected };
    const startedAt = leaseStart(clock);
    try {
      const version = await this.#call((signal) =>
        authority.put(viewKey, encodeView(view), { if: condition, signal }),
      );
      return { view, version, startedAt };
    } catch (error) {
      if ((error as KvError).code === 'KV_CONFLICT') return undefined;
      throw error;
    }
  }

  /** An answer that takes longer than a lease could not grant one. */
  async #call<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const limit = deadline(this.#settings.clock, this.#settings.leaseMs, this.#closed);
    try {
      return await orAborted(call(limit.signal), limit.signal);
    } catch (cause) {
      this.#closed.throwIfAborted();
      if (!limit.signal.aborted) throw cause;
      const message = `the authority did not answer within leaseMs (${this.#settings.leaseMs} ms); a change of the view may still apply`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    } finally {
      limit[Symbol.dispose]();
    }
  }
}

export function randomId(random: () => number): string {
  return Math.floor(random() * 2 ** 52).toString(36);
}
