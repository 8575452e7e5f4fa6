/** The workload's calls on the tables of one of our engines. */
import {
  type Key,
  openTables,
  type Table,
  type TableStore,
  type TypedStore,
  table,
} from '@ds/storage';
import type { TypedBtree } from '@ds/storage-btree';
import type { LsmStore } from '@ds/storage-lsm';

import { ownVersion } from '../contender.ts';
import { PAGE, runTables, type User } from './workload.ts';

type Engine = TypedBtree | TypedStore<unknown, Key, LsmStore>;

export function runEngine(
  name: string,
  openEngine: (path: string) => Promise<Engine>,
): Promise<void> {
  const open = async (
    path: string,
    ...more: 'name'[]
  ): Promise<TableStore<{ users: Table<User> }>> => {
    const users = table<User>({
      key: 'id',
      unique: ['email'],
      indexes: [['team', 'joinedAt'], ...more],
    });
    return openTables(await openEngine(path), { tables: { users } });
  };
  return runTables({
    name,
    version: ownVersion(name),
    configuration: 'durable: false',
    async open(path) {
      const db = await open(path);
      return {
        putAll: (all) =>
          db.transact(({ users }) => {
            for (const user of all) users.put(user);
          }),
        byId: (id) => db.users.get({ id }),
        byEmail: (email) => db.users.get({ email }),
        byTeam: (team) => db.users.find({ team }, { orderBy: 'joinedAt', limit: PAGE }),
        close: () => db.close(),
      };
    },
    addIndex: async (path) => (await open(path, 'name')).close(),
  });
}
