/** The workload's calls on a typed store of any of our engines. */
import type { TypedStore } from '@ds/storage';
import { type Customer, type Database, sumOfAges } from './workload.ts';

export function databaseOf(db: TypedStore<Customer>): Database {
  return {
    put: (key, value) => db.put(key, value),
    batch: (rows) => db.write(rows.map(([key, value]) => ({ type: 'put', key, value }))),
    get: (key) => db.get(key),
    page: (gte, limit) => sumOfAges(db.range({ gte, limit })),
    close: () => db.close(),
  };
}
