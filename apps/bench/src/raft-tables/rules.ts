/** The members' code: users with a unique address and an index by team, in a table and by hand. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { NamedCalls } from '@ds/raft';
import {
  type Table,
  type TableOptions,
  type TableReaders,
  type TableWriters,
  type TypedReader,
  type TypedTransaction,
  table,
} from '@ds/storage';

export type Variant = 'tables' | 'by hand' | 'no index' | 'index by city';
export type User = { id: number; email: string; team: number; joinedAt: number; city: number };
type Hold = { id: number; until: number };

type Schema = {
  users: Table<User>;
  holds: Table<Hold>;
  counts: Table<{ name: string; value: number }>;
};
type Writer = TableWriters<Schema>;
type Reader = TableReaders<Schema>;

const PAGE = 20;
const stalls = monitorEventLoopDelay({ resolution: 1 });

const USERS: Record<Exclude<Variant, 'by hand'>, TableOptions<User>> = {
  tables: { key: 'id', unique: ['email'], indexes: [['team', 'joinedAt']] },
  'no index': { key: 'id' },
  'index by city': { key: 'id', indexes: ['city'] },
};

export function tablesOf(variant: keyof typeof USERS): Schema {
  return {
    users: table(USERS[variant]),
    holds: table<Hold>({ key: 'id', expires: 'until' }),
    counts: table({ key: 'name' }),
  };
}

export const onTables = {
  commands: {
    save(db: Writer, users: User[]): void {
      for (const user of users) db.users.put(user);
    },
    hold(db: Writer, holds: Hold[]): void {
      for (const hold of holds) db.holds.put(hold);
    },
    /** The longest delay of the event loop since the previous call. A query could run on a follower. */
    longestStall(): { pid: number; longestMs: number } {
      const longestMs = stalls.max / 1e6;
      stalls.reset();
      stalls.enable();
      return { pid: process.pid, longestMs };
    },
  },
  queries: {
    byKey: (db: Reader, id: number): User | undefined => db.users.get({ id }),
    byEmail: (db: Reader, email: string): User | undefined => db.users.get({ email }),
    page: (db: Reader, team: number): User[] =>
      db.users.find({ team }, { orderBy: 'joinedAt', limit: PAGE }),
    byCity: (db: Reader, city: number): User[] => db.users.find({ city }, { limit: 1 }),
    expired: (db: Reader): number => db.counts.get({ name: 'expired' })?.value ?? 0,
  },
  onExpire: {
    holds(db: Writer): void {
      db.counts.put({ name: 'expired', value: onTables.queries.expired(db) + 1 });
    },
  },
};

export type Calls = NamedCalls<typeof onTables.commands, typeof onTables.queries>;

export const byHand = {
  commands: {
    save(store: TypedTransaction, users: User[]): void {
      for (const user of users) saveByHand(store, user);
    },
  },
  queries: {
    byKey: (store: TypedReader, id: number): unknown => store.get(['user', id]),
    byEmail: (store: TypedReader, email: string): unknown =>
      store.get(['user', store.get(['email', email]) as number]),
    page: (store: TypedReader, team: number): unknown[] =>
      Array.from(store.keys({ prefix: ['team', team], limit: PAGE }), (key) =>
        store.get(['user', (key as number[])[3]!]),
      ),
  },
};

function saveByHand(store: TypedTransaction, user: User): void {
  const { id, email, team, joinedAt } = user;
  const former = store.get(['user', id]) as User | undefined;
  if (former?.email !== email) {
    if (store.has(['email', email])) throw new Error('the address is taken');
    if (former) store.delete(['email', former.email]);
    store.put(['email', email], id);
  }
  if (former?.team !== team || former.joinedAt !== joinedAt) {
    if (former) store.delete(['team', former.team, former.joinedAt, id]);
    store.put(['team', team, joinedAt, id], 0);
  }
  store.put(['user', id], user);
}
