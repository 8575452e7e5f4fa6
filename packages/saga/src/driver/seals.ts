/**
 * Seals, which keep an expired saga from being replaced while it is removed; see retention.ts.
 *
 * A seal is the last record of the saga's *guard* stream. Removers and the starts that replace an
 * ended saga both append to that stream with an expected version, so of two, one conflicts. The
 * guard is not the history, because releases before 0.6.0 reject any record after a saga's end.
 * With a `JournalIndex` it is the saga's entry, whose metadata those releases ignore.
 *
 * A separate guard can keep a seal after the id has passed to the next saga: the remover has found
 * that saga, or has crashed after deleting the history. A remover deletes only a history that had
 * ended by the time in its seal, so such a leftover does not hold back the start of later sagas.
 */
import type { Journal, JournalRecord, StreamWrite } from '@ds/journal';
import { isConflict } from '../journal-conflict.ts';
import { entryStreamOf, JournalIndex } from './journal-index.ts';
import type { RunIndex } from './run-index.ts';

export class Seals<Tx> {
  /** Whether the guard is the index entry, and so is deleted with it. */
  readonly isInEntry: boolean;
  readonly #journal: Journal<Tx>;

  constructor(journal: Journal<Tx>, index: RunIndex<Tx>) {
    this.#journal = journal;
    this.isInEntry = index instanceof JournalIndex;
  }

  guardOf(id: string): string {
    return this.isInEntry ? entryStreamOf(id) : `saga-seal:${id}`;
  }

  /** The last record of the guard. */
  async last(id: string): Promise<JournalRecord | undefined> {
    const last = this.#journal.read({ stream: this.guardOf(id), reverse: true, limit: 1 });
    for await (const [record] of last) return record;
    return undefined;
  }

  /** Appends a seal with `data` after `last`. Returns false if another worker was faster. */
  async seal(id: string, last: JournalRecord | undefined, data: unknown): Promise<boolean> {
    const records = sealOf(data);
    const expectedVersion = last?.version ?? 0;
    try {
      await this.#journal.append([{ stream: this.guardOf(id), expectedVersion, records }]);
      return true;
    } catch (error) {
      if (isConflict(error)) return false;
      throw error;
    }
  }

  /**
   * Makes the other writes of a start that replaces an ended saga conflict with a concurrent seal.
   * Returns undefined if the saga is already sealed.
   */
  async guard(
    id: string,
    endedAtMs: number,
    writes: readonly StreamWrite[],
  ): Promise<StreamWrite[] | undefined> {
    const last = await this.last(id);
    const seal = isSeal(last) ? last : undefined;
    if (seal && (this.isInEntry || endedAtMs <= endOf(seal))) return undefined;
    const stream = this.guardOf(id);
    // A leftover is repeated, because its remover may yet delete the guard, and with it the seal of
    // any other remover that had been admitted.
    const own = seal ? sealOf(seal.data) : REUSED;
    const records = writes.find((write) => write.stream === stream)?.records ?? own;
    if (!this.isInEntry && last !== undefined) {
      await this.#journal.retain(stream, { maxRecords: 1 });
    }
    const others = writes.filter((write) => write.stream !== stream);
    return [...others, { stream, records, expectedVersion: last?.version ?? 0 }];
  }
}

const REUSED: StreamWrite['records'] = [{ type: 'reused' }];

function sealOf(data: unknown): StreamWrite['records'] {
  return [{ type: 'ended', data, metadata: { sealed: true } }];
}

export function isSeal(record: JournalRecord | undefined): boolean {
  return record?.metadata?.sealed === true;
}

/** When the saga that a guard's record refers to has ended. */
export function endOf({ data }: JournalRecord): number {
  return (data as { readonly atMs: number }).atMs;
}
