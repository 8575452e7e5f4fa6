/** The shop without its keys, with one index fewer and two more, a changed `hold`, and a further step. */
import { openRaftMember } from '@ds/raft';
import { type TableReaders, type TableWriters, table } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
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

const MAX_UNPAID_HOLDS = 50;

const tables = {
  holds: table<Hold>({
    key: ['account', 'id'],
    unique: ['seat'],
    indexes: [['account', 'state'], 'screenedAt'],
    expires: 'until',
  }),
};
type Writer = TableWriters<typeof tables>;

const holdsOf = (db: Writer): Holds => ({
  get: (key) => db.holds.get(key),
  isTaken: (seat) => db.holds.get({ seat }) !== undefined,
  put: (record) => db.holds.put(record),
});

const commands = {
  hold(db: Writer, wish: Wish) {
    const { account, id } = wish;
    const unpaid = db.holds.find({ account, state: 'held' }, { limit: MAX_UNPAID_HOLDS });
    if (unpaid.length === MAX_UNPAID_HOLDS && !db.holds.get({ account, id })) return 'too many';
    return hold(holdsOf(db), wish);
  },
  beginPayment: (db: Writer, key: HoldKey) => beginPayment(holdsOf(db), key),
  sell: (db: Writer, key: HoldKey) => sell(holdsOf(db), key),
  release: (db: Writer, key: HoldKey) => release(holdsOf(db), key),
  screen(db: Writer, key: HoldKey) {
    db.holds.put({ ...db.holds.get(key)!, screenedAt: Date.now() });
  },
};

function audit({ holds }: TableReaders<typeof tables>): Audit {
  const scan = holds.find();
  const accounts = [...new Set(scan.map(({ account }) => account))];
  const indexes: Audit['indexes'] = [
    ['seat', holds.find({ seat: { gte: 0 } }, { orderBy: 'seat' })],
    ['until', holds.find({ until: { gte: 0 } }, { orderBy: 'until' })],
    ['screenedAt', holds.find({ screenedAt: { gte: 0 } }, { orderBy: 'screenedAt' })],
    [
      'state',
      accounts.flatMap((account) =>
        holds.find({ account, state: { gte: 'held' } }, { orderBy: 'state' }),
      ),
    ],
  ];
  return { scan, indexes };
}

const onExpire = { holds: (db: Writer, expired: Hold) => db.holds.put(released(expired)) };
const rules = { tables, commands, queries: { audit }, onExpire };

await run({
  openShop: (group) => openRaftMember({ ...group, openStore: openLsmStore, ...rules }),
  hasTenants: true,
  screens: true,
});
