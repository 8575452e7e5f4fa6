/**
 * Converts the records of a store machine from version 1 to version 3.
 *
 * The first byte of a key selects its space: 0 the position (`version u8, incomplete u8, index u64,
 * term u64`), 1 the machine's own records, 2 sessions, 3 cached answers. Keys keep their order.
 */

import { concat } from '@ds/internal';
import type { Entry } from '@ds/storage';
import { FieldReader } from './fields.ts';
import type { Machine } from './machines.ts';

export const SPACE = { position: 0, user: 1, session: 2, answer: 3 } as const;

const CURRENT_VERSION = 3;

/** Whether the first record of a store shows that a version 1 machine owns it. */
export function isOldPosition({ key, value }: Entry): boolean {
  const isPosition = key.length === 1 && key[0] === SPACE.position && value.length === 18;
  return isPosition && value[0] === 1 && value[1]! <= 1;
}

/**
 * Converts the records of a store, or those of a snapshot taken at `snapshotIndex`.
 * @throws {RangeError} for a record that `machine` cannot have written.
 */
export function* convertRecords(
  records: Iterable<Entry>,
  machine: Machine,
  snapshotIndex = 0,
): Generator<Entry> {
  let convertUserRecord = machine.records(snapshotIndex);
  for (const record of records) {
    const { key, value } = record;
    if (isOldPosition(record)) {
      yield { key, value: concat([CURRENT_VERSION], value.subarray(1)) };
      // An interrupted restore left partial records. It is repeated from the staged snapshot.
      if (value[1] === 1) return;
      convertUserRecord = machine.records(new FieldReader(value, 2).uint(8));
    } else if (key[0] === SPACE.user) {
      const converted = convertUserRecord({ key: key.subarray(1), value });
      yield { key: concat([SPACE.user], converted.key), value: converted.value };
    } else if (key[0] === SPACE.session) yield record;
    else if (key[0] === SPACE.answer) yield { key, value: machine.answer(value) };
    else throw new RangeError(`the key [${key}] does not belong to a state machine`);
  }
}
