/**
 * The shop with tenants, named commands and a table. Version 1 cannot read the table, so holds stay in
 * their keys until the operator proposes `moveHolds`.
 */
import { openRaftMember } from '@ds/raft';
import {
  type TableReaders,
  type TableWriters,
  type TypedReader,
  type TypedTransaction,
  table,
} from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import { auditKeys, deleteKeys, expire, holdsInKeys, storedHolds } from './holds-in-keys.ts';
import { run } from './process.ts';
import {
  type Audit,
  beginPayment,
  type Hold,
  type HoldKey,
  type Holds,
  hold,
  release,
  released,
  sell,
  type Wish,
} from './rules.ts';

const tables = {
  holds: table<Hold>({
    key: ['account', 'id'],
    unique: ['seat'],
    indexes: ['state'],
    expires: 'until',
  }),
};
type Writer = TableWriters<typeof tables>;
type Context = { readonly store: TypedTransaction };

function holdsOf(db: Writer, { store }: Context): Holds {
  const keys = holdsInKeys(store);
  if (store.get('moving') === undefined) return keys;
  return {
    get: (key) => db.holds.get(key) ?? keys.get(key),
    isTaken: (seat) => db.holds.get({ seat }) !== undefined || keys.isTaken(seat),
    put(record) {
      deleteKeys(store, record);
      db.holds.put(record);
    },
  };
}

const commands = {
  hold: (db: Writer, wish: Wish, context: Context) => hold(holdsOf(db, context), wish),
  beginPayment: (db: Writer, key: HoldKey, context: Context) =>
    beginPayment(holdsOf(db, context), key),
  sell: (db: Writer, key: HoldKey, context: Context) => sell(holdsOf(db, context), key),
  release: (db: Writer, key: HoldKey, context: Context) => release(holdsOf(db, context), key),
  expire: (_db: Writer, _: undefined, { store }: Context) => expire(store),
  /** For the checkout of version 3, which runs beside this version's leaders. */
  screen(db: Writer, key: HoldKey) {
    db.holds.put({ ...db.holds.get(key)!, screenedAt: Date.now() });
  },
  moveHolds(db: Writer, _: undefined, context: Context) {
    context.store.put('moving', true);
    const page = storedHolds(context.store, 20);
    for (const record of page) holdsOf(db, context).put(record);
    return page.length;
  },
};

function audit(db: TableReaders<typeof tables>, _: undefined, { store }: { store: TypedReader }) {
  const keys = auditKeys(store);
  const inKeys = new Map(keys.indexes);
  const scan = [...keys.scan, ...db.holds.find()];
  const indexes: Audit['indexes'] = [
    ['seat', [...inKeys.get('seat')!, ...db.holds.find({ seat: { gte: 0 } }, { orderBy: 'seat' })]],
    [
      'until',
      [...inKeys.get('until')!, ...db.holds.find({ until: { gte: 0 } }, { orderBy: 'until' })],
    ],
    ['state', [...keys.scan, ...db.holds.find({ state: { gte: 'held' } }, { orderBy: 'state' })]],
  ];
  return { scan, indexes };
}

const onExpire = { holds: (db: Writer, expired: Hold) => db.holds.put(released(expired)) };
const rules = { tables, commands, queries: { audit }, onExpire };

await run({
  openShop: (group) => openRaftMember({ ...group, openStore: openLsmStore, ...rules }),
  hasTenants: true,
  screens: false,
});
