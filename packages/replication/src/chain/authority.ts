/** Reads and replaces the view in the authority, and rejects a view that this disk does not follow. */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { KvError, type Version } from '@ds/kv';
import type { ReplicaLog } from '../log/replica-log.ts';
import type { Settings } from './options.ts';
import { decodeView, encodeView, initialView, type View } from './view.ts';

export interface StoredView {
  readonly view: View;
  readonly version: Version;
  /** The monotonic time before the call that read or wrote the view. */
  readonly startedAt: number;
}

export class Authority {
  readonly #settings: Settings;
  readonly #log: ReplicaLog;
  readonly #closed: AbortSignal;
  #chain: string | undefined;

  constructor(settings: Settings, log: ReplicaLog, closed: AbortSignal) {
    this.#settings = settings;
    this.#log = log;
    this.#closed = closed;
    const { state } = log;
    if (state?.length) this.#chain = new TextDecoder('utf-8', { ignoreBOM: true }).decode(state);
  }

  /** Creates the view of a new chain. Resolves with undefined if another node did so first. */
  async read(): Promise<StoredView | undefined> {
    const { authority, viewKey, cluster, clock, nodes, random } = this.#settings;
    const startedAt = clock.monotonic();
    const entry = await this.#call((signal) =>
      authority.get(viewKey, { consistency: 'linearizable', signal }),
    );
    let stored = entry && {
      view: decodeView(entry.value, cluster),
      version: entry.version,
      startedAt,
    };
    if (this.#chain === undefined) {
      stored ??= await this.replace(initialView(cluster, randomId(random), nodes), undefined);
      if (stored === undefined) return undefined;
      await this.#log.saveState(new TextEncoder().encode(stored.view.chain));
      this.#chain = stored.view.chain;
    }
    if (stored?.view.chain === this.#chain) return stored;
    const found = stored ? `chain ${stored.view.chain}` : 'nothing';
    const message = `the store belongs to chain ${this.#chain}, but the authority holds ${found} under ${viewKey}; use the original authority, or an empty store`;
    throw new KvError('KV_REJECTED', message);
  }

  /** Writes `next` in the following epoch. Resolves with undefined if the view has changed. */
  async replace(next: View, expected: Version | undefined): Promise<StoredView | undefined> {
    const { authority, viewKey, clock } = this.#settings;
    const view = { ...next, epoch: next.epoch + 1 };
    const condition = expected === undefined ? 'absent' : { version: expected };
    const startedAt = clock.monotonic();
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
