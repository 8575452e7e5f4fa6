/**
 * Transaction records, where every outcome is decided.
 *
 * 1. A record is created as pending before the first intent, and at most once.
 * 2. Commit replaces the pending version, and abort deletes it, so only one of them succeeds.
 * 3. A committed record is deleted only when none of its intents is left. For an existing intent,
 *    a missing record therefore means aborted.
 * 4. A committed record is deleted by a coordinator that reports the commit, or after the horizon
 *    has passed its id. For an uncertain id beyond the horizon, a missing record means aborted.
 * 5. A one-batch commit creates its record as committed, conditional on the version of the horizon
 *    key. Rewriting that key fences off such batches that are still in flight.
 */
import type { Condition, Version } from '@ds/kv';
import { TxnError } from '../errors.ts';
import { corrupt, decode, encode, HORIZON_KEY, recordKey, timeOfId } from './format.ts';
import { at, type Step, type Store } from './store.ts';

export type Outcome = 'committed' | 'aborted';
export type TransactionRecord =
  | { readonly type: 'pending'; readonly rank: string; readonly version: Version }
  | { readonly type: 'committed'; readonly version: Version };

export class Records {
  readonly #store: Store;
  /** The last known state of the horizon key. */
  fence: Condition = 'absent';

  constructor(store: Store) {
    this.#store = store;
  }

  async read(id: string, signal: AbortSignal): Promise<TransactionRecord | undefined> {
    const key = recordKey(id);
    const entry = await this.#store.get(key, signal);
    if (entry === undefined) return undefined;
    const stored = decode(key, entry.value);
    if (stored.type !== 'pending' && stored.type !== 'committed') {
      throw corrupt(key, 'it is not a transaction record');
    }
    return { ...stored, version: entry.version };
  }

  async create(id: string, rank: string, signal: AbortSignal): Promise<Version | undefined> {
    const value = encode({ type: 'pending', rank });
    return this.#store.swap({ type: 'put', key: recordKey(id), value, if: 'absent' }, signal);
  }

  commitStep(id: string, pending: Version | undefined): Step {
    return {
      type: 'put',
      key: recordKey(id),
      value: encode({ type: 'committed' }),
      if: at(pending),
    };
  }

  /** Deletes one version of a record. Returns false if the record has another, or none. */
  async remove(id: string, version: Version, signal: AbortSignal): Promise<boolean> {
    const step: Step = { type: 'delete', key: recordKey(id), if: { version } };
    return (await this.#store.swap(step, signal)) !== undefined;
  }

  /** Returns the final outcome. Aborts the transaction if it is undecided. */
  async resolve(id: string, signal: AbortSignal): Promise<Outcome> {
    let isFenced = false;
    for (;;) {
      const record = await this.read(id, signal);
      if (record?.type === 'committed') return 'committed';
      if (record !== undefined) {
        if (await this.remove(id, record.version, signal)) return 'aborted';
      } else if (isFenced) break;
      else {
        await this.fenceLateCommits(signal);
        isFenced = true;
      }
    }
    if (!(await this.mayBeForgotten(id, signal))) return 'aborted';
    const message = `the outcome of transaction ${id} is no longer known, because recover() has deleted records of its age; inspect the data, and raise retentionMs`;
    throw new TxnError('TXN_UNCERTAIN', message, { id });
  }

  fenceLateCommits(signal: AbortSignal): Promise<void> {
    return this.raiseHorizon(0, signal);
  }

  /** Must be called after the record was found missing: the horizon rises before a deletion. */
  async mayBeForgotten(id: string, signal: AbortSignal): Promise<boolean> {
    return timeOfId(id) < (await this.readHorizon(signal)).beforeMs;
  }

  async readHorizon(
    signal: AbortSignal,
  ): Promise<{ beforeMs: number; count: number; if: Condition }> {
    const entry = await this.#store.get(HORIZON_KEY, signal);
    const stored = entry && decode(HORIZON_KEY, entry.value);
    if (stored && stored.type !== 'horizon') throw corrupt(HORIZON_KEY, 'it is not a horizon');
    this.fence = at(entry?.version);
    return { beforeMs: 0, count: 0, ...stored, if: this.fence };
  }

  /** Always changes the version of the horizon key. */
  async raiseHorizon(leastMs: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      const old = await this.readHorizon(signal);
      const beforeMs = Math.max(old.beforeMs, leastMs);
      const value = encode({ type: 'horizon', beforeMs, count: old.count + 1 });
      if (await this.#store.swap({ type: 'put', key: HORIZON_KEY, value, if: old.if }, signal))
        return;
    }
  }
}
