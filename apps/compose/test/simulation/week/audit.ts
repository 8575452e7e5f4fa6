/** Compares what a node has stored with itself, and with the ledger. Each check throws a violation. */
import { isDeepStrictEqual } from 'node:util';
import type { FoundSaga } from '@ds/saga';
import { type KeyPart, type TypedReader, typedReader } from '@ds/storage';
import { EVENTS } from './customers.ts';
import type { ShopNode } from './fleet.ts';
import { type Event, type Hold, idOf, type LaterDb, tenantOf } from './later-rules.ts';
import { type Ledger, violation } from './ledger.ts';

/** See "Tables" in the format page of `@ds/storage`. */
interface Layout {
  readonly key: readonly string[];
  readonly indexes: readonly StoredIndex[];
}

interface StoredIndex {
  readonly number: number;
  readonly fields: readonly string[];
  readonly isUnique: boolean;
  readonly build?: unknown;
}

type Row = Record<string, KeyPart | undefined>;

export interface Shop {
  readonly accounts: ReadonlySet<string>;
  readonly events: readonly Event[];
  readonly holds: ReadonlyMap<string, Hold>;
}

/** The state that this node has applied. */
export const storeOf = ({ db }: ShopNode): TypedReader => typedReader(db.machine);

function scan<T>(store: TypedReader, table: string): T[] {
  return [...store.range({ prefix: [null, table, 0] })].map(({ value }) => value as T);
}

export function readShop(store: TypedReader): Shop {
  return {
    accounts: new Set(scan<{ id: string }>(store, 'accounts').map(({ id }) => id)),
    events: scan<Event>(store, 'events'),
    holds: new Map(scan<Hold>(store, 'holds').map((hold) => [idOf(hold), hold])),
  };
}

/**
 * Each complete index has exactly the entries that a scan of its table gives. It reads the stored keys,
 * so it also sees the indexes that only another node's release declares.
 * @returns the number of indexes
 */
export function checkStoredIndexes(store: TypedReader, node: string): number {
  let checked = 0;
  for (const table of ['accounts', 'holds']) {
    const layout = store.get([null, table]) as Layout | undefined;
    const rows = scan<Row>(store, table);
    for (const { number, fields, isUnique, build } of layout?.indexes ?? []) {
      if (build !== undefined) continue;
      const entryOf = (row: Row): string => {
        const values = fields.map((field) => row[field] ?? null);
        const key = layout!.key.map((field) => row[field]);
        const isShort = isUnique && !values.includes(null);
        return JSON.stringify(isShort ? [values, key] : [[...values, ...key], 0]);
      };
      const entries = [...store.range({ prefix: [null, table, number] })];
      const stored = entries.map(({ key, value }) =>
        JSON.stringify([(key as KeyPart[]).slice(3), value]),
      );

      const [odd] = new Set(stored).symmetricDifference(new Set(rows.map(entryOf)));
      if (odd !== undefined) {
        throw violation('index', `on ${node}, [${fields}] of ${table} and a scan differ in ${odd}`);
      }
      checked += 1;
    }
  }
  return checked;
}

/** The same through `find`, on a node of a later release. */
export async function checkFoundHolds(node: ShopNode): Promise<void> {
  const db = node.db as unknown as LaterDb;
  for (const [n, state] of (['sold', 'released', 'paying'] as const).entries()) {
    const where = { event: EVENTS[n]!.id, state };
    const { found, scanned } = await db.query(['holdsBothWays', where]);
    if (isDeepStrictEqual(found, scanned)) continue;
    throw violation('index', `${JSON.stringify(where)} finds ${found} instead of ${scanned}`);
  }
}

/** Holds at every instant. */
export function checkSeats({ events, holds }: Shop, ledger: Ledger): void {
  const byEvent = Map.groupBy(holds.values(), ({ event }) => event);
  for (const { id, seats, taken } of events) {
    const inUse = (byEvent.get(id) ?? []).filter(({ state }) => state !== 'released');
    const held = inUse.reduce((sum, hold) => sum + hold.seats, 0);
    if (held === taken && taken <= seats) continue;
    throw violation('seats', `${id} has ${seats} seats, ${taken} taken, and holds for ${held}`);
  }

  for (const [id, { state, amount }] of holds) {
    const charged = ledger.charges.get(id)?.amount;
    // The provider ignores a second charge, even if a restore has taken the hold back to another size.
    const isPaid = charged === amount || ledger.chargesAfterBackup.has(id);
    if (state !== 'sold' || isPaid) continue;
    throw violation('seats', `${id} is sold for ${amount}, and was charged ${charged}`);
  }
}

/** For a state that was read after `ledger`'s latest acknowledgement. */
export function checkNothingIsLost(shop: Shop, ledger: Ledger): void {
  const { accounts, events, holds, sales } = ledger.acknowledged;
  const titles = new Map(shop.events.map(({ id, title }) => [id, title]));
  const [lost] = [
    ...accounts.keys().filter((id) => !shop.accounts.has(id)),
    ...holds.keys().filter((id) => !shop.holds.has(id)),
    // The id of such an event has the length of its title.
    ...events.keys().filter((id) => !id.startsWith(`poster/${titles.get(id)?.length}-`)),
  ];
  if (lost !== undefined) throw violation('loss', `${lost} was acknowledged, and is not stored`);

  const unsold = sales.keys().find((id) => shop.holds.get(id)?.state !== 'sold');
  if (unsold === undefined) return;
  throw violation('seats', `${unsold} was paid for, and is ${shop.holds.get(unsold)?.state}`);
}

/** Reads a node's index of sagas, which must have each acknowledged one under its tenant. */
export async function readSagas({ sagas }: ShopNode, ledger: Ledger): Promise<FoundSaga[]> {
  const expected = new Set(ledger.acknowledged.sagas.keys());
  const all: FoundSaga[] = [];
  let after: string | undefined;
  do {
    const page = await sagas.find({ after, limit: 1_000 });
    all.push(...page.sagas);
    after = page.next;
  } while (after !== undefined);

  for (const { id, tenant } of all) {
    if (tenant !== tenantOf(id)) throw violation('index', `${id} has the tenant ${tenant}`);
    expected.delete(id);
  }
  const [missing] = expected;
  if (missing !== undefined) throw violation('index', `find lacks the saga ${missing}`);
  return all;
}

/** Once all checkouts have ended and all holds have expired, each seat is sold or free. */
export function checkNothingIsStranded(shop: Shop, sagas: FoundSaga[], ledger: Ledger): void {
  const endings = new Map(sagas.map(({ id, ending }) => [id, ending]));
  for (const [id, { state }] of shop.holds) {
    const ending = endings.get(id);
    if (state === (ending === 'completed' ? 'sold' : 'released')) continue;
    throw violation('seats', `${id} stays ${state}, and its checkout is ${ending ?? 'missing'}`);
  }

  for (const { id, saga, ending } of sagas) {
    if (saga !== 'checkout' || ending !== 'completed' || shop.holds.has(id)) continue;
    throw violation('seats', `${id} has completed without a hold`);
  }

  for (const id of ledger.charges.keys()) {
    if (shop.holds.get(id)?.state === 'sold' || ledger.chargesAfterBackup.has(id)) continue;
    throw violation('seats', `${id} was charged, and has no seat`);
  }
}
