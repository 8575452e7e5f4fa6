/**
 * The writes that a save's image leaves out, because no read depends on them. The image lists only their
 * events. When an undo reaches a register, `State` fetches that register's writes from the history.
 *
 * Cost: the list is decoded at the first such undo, or at the next save.
 */
import { IntegerReader, sumsOf } from '../../encoding/integers.ts';
import { checkSave } from '../../errors.ts';
import type { Commits } from '../history/commits.ts';
import type { PackedBytes } from '../history/packed-bytes.ts';
import { kindOf, type Write } from './contents.ts';

export class SupersededWrites {
  readonly #commits: Commits;
  readonly #bytes: PackedBytes;
  readonly #keys: readonly string[];
  /** The ascending events, by field key and then by item. */
  #events: Map<string, Map<number, readonly number[]>> | undefined;

  constructor(commits: Commits, bytes: PackedBytes, keys: readonly string[]) {
    this.#commits = commits;
    this.#bytes = bytes;
    this.#keys = keys;
  }

  /** Returns the events of the omitted writes to a field, by item. The caller deletes those it fetches. */
  of(key: string): Map<number, readonly number[]> | undefined {
    return (this.#events ??= this.#commits.readStored(() => this.#decode())).get(key);
  }

  #decode(): Map<string, Map<number, readonly number[]>> {
    const rows = new IntegerReader(this.#bytes.slice());
    const all = new Map<string, Map<number, readonly number[]>>();
    for (const key of this.#keys) {
      const byItem = new Map<number, readonly number[]>();
      for (let item = 0, rest = rows.next(); rest > 0; rest -= 1) {
        item += rows.next();
        const steps = rows.list();
        checkSave(steps.length > 0);
        (steps[0] as number) += item;
        byItem.set(item, sumsOf(steps));
      }
      all.set(key, byItem);
    }
    return all;
  }
}

/**
 * Returns the writes of a register on which a read depends, whatever type a schema gives the field:
 *
 * - the last active value of each type, and the additions after the last number;
 * - the highest number, for `max`;
 * - every write to a multi-value register, because those refer to each other;
 * - the last write, so that the register is known to have been written.
 *
 * Later writes, wherever they fall in the total order, cannot make any of the others matter. Only an undo
 * of one of these can.
 */
export function neededOf(writes: readonly Write[]): Set<Write> {
  const needed = new Set([writes.at(-1) as Write]);
  const kinds = new Set<string>();
  let highest: Write | undefined;
  for (const write of writes.toReversed()) {
    const { isActive, isAddition, replaced, value } = write;
    const kind = kindOf(write);
    if (replaced || (isActive && !kinds.has(kind))) needed.add(write);
    if (!isActive || isAddition) continue;

    kinds.add(kind);
    if (typeof value === 'number' && value > ((highest?.value as number) ?? -Infinity)) {
      highest = write;
    }
  }
  return highest ? needed.add(highest) : needed;
}
