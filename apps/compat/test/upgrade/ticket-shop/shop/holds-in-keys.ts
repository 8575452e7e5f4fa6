/** The holds as a program of 0.16.0 stores them: in keys, with two indexes that it maintains itself. */
import type { TypedReader, TypedTransaction } from '@ds/storage';
import { type Audit, type Hold, type HoldKey, type Holds, released } from './rules.ts';

const keyOf = ({ account, id }: HoldKey) => ['hold', account, id];
const entriesOf = ({ account, id, seat, until }: Hold) => [
  ...(seat === null ? [] : [['seat', seat]]),
  ...(until === null ? [] : [['until', until, account, id]]),
];

export function deleteKeys(store: TypedTransaction, key: HoldKey): void {
  const stored = store.get(keyOf(key)) as Hold | undefined;
  if (stored) for (const each of [keyOf(key), ...entriesOf(stored)]) store.delete(each);
}

export const holdsInKeys = (store: TypedTransaction): Holds => ({
  get: (key) => store.get(keyOf(key)) as Hold | undefined,
  isTaken: (seat) => store.get(['seat', seat]) !== undefined,
  put(hold) {
    deleteKeys(store, hold);
    store.put(keyOf(hold), hold);
    for (const entry of entriesOf(hold)) store.put(entry, { account: hold.account, id: hold.id });
  },
});

export const storedHolds = (store: TypedReader, limit?: number): Hold[] =>
  Array.from(
    store.range({ prefix: ['hold'], ...(limit && { limit }) }),
    ({ value }) => value as Hold,
  );

const indexedBy = (store: TypedReader, field: 'seat' | 'until'): Hold[] =>
  Array.from(
    store.range({ prefix: [field] }),
    ({ value }) => store.get(keyOf(value as HoldKey)) as Hold,
  );

/** The operator's cron job proposes this. */
export function expire(store: TypedTransaction): void {
  for (const hold of indexedBy(store, 'until')) {
    if (hold.until! <= Date.now()) holdsInKeys(store).put(released(hold));
  }
}

export const auditKeys = (store: TypedReader): Audit => ({
  scan: storedHolds(store),
  indexes: [
    ['seat', indexedBy(store, 'seat')],
    ['until', indexedBy(store, 'until')],
  ],
});
