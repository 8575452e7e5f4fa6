/** The workload's calls on a typed store of any of our engines. */
import type { TypedStore } from '@ds/storage';
import { type Customer, type Database, keyOf, sumOfAges, USER_PREFIX } from './workload.ts';

export function databaseOf(db: TypedStore<Customer>): Database {
  return {
    put: (user, value) => db.put(keyOf(user), value),
    batch: (rows) =>
      db.write(rows.map(([user, value]) => ({ type: 'put', key: keyOf(user), value }))),
    get: (user) => db.get(keyOf(user)),
    page: (start, limit) => sumOfAges(db.range({ gte: keyOf(start), limit })),
    scan: () => sumOfAges(db.range({ prefix: USER_PREFIX })),
    close: () => db.close(),
  };
}
