/**
 * Attaches the cause of a failed `open()` to later "database is not open" errors.
 *
 * Most programs never await `open()`, so the first call to fail is a `get` or `put`, which
 * abstract-level rejects without a `cause`.
 *
 * Cost: none while the database is open. The methods are wrapped when opening fails and restored
 * when it is retried.
 */
import { isPromise } from '@ds/internal';
import type { AbstractLevel } from 'abstract-level';

const CALLS = [
  ...['get', 'getSync', 'getMany', 'has', 'hasMany', 'put', 'del', 'batch', 'clear'],
  ...['iterator', 'keys', 'values', 'snapshot'],
];

type Call = (...parameters: unknown[]) => unknown;

/** The private methods that abstract-level calls on a database. */
interface Hooks {
  _open(options: unknown): Promise<void>;
  _sublevel(name: unknown, options: unknown): Database;
  deferAsync(call: () => Promise<unknown>, options: unknown): Promise<unknown>;
}

type Database = AbstractLevel<unknown, unknown, unknown>;

/** The error of each database's last failed `open()`. */
const reasons = new WeakMap<object, unknown>();

/** Makes `database` and its sublevels report the open error as `cause` when they reject a call. */
export function attachOpenError<D extends object>(database: D): D {
  const hooks = database as unknown as Hooks;
  const { _open: open, _sublevel: sublevel, deferAsync: defer } = hooks;
  const explain = (error: unknown): never => {
    const { code, cause } = error as { code?: unknown; cause?: unknown };
    const isBare = code === 'LEVEL_DATABASE_NOT_OPEN' && cause === undefined;
    if (isBare && reasons.has(database)) (error as Error).cause = reasons.get(database);
    throw error;
  };
  hooks._open = async (options) => {
    reasons.delete(database);
    for (const name of CALLS) Reflect.deleteProperty(database, name);
    try {
      await open.call(database, options);
    } catch (error) {
      const { parent } = database as { parent?: object | null };
      // A sublevel's own error only says that its parent is not open, so use the parent's error.
      reasons.set(database, (parent && reasons.get(parent)) ?? error);
      for (const name of CALLS) explainCall(database, name, explain);
      throw error;
    }
  };
  // Covers calls that were deferred until the database opens.
  hooks.deferAsync = (call, options) => defer.call(database, () => call().catch(explain), options);
  hooks._sublevel = (...call) => attachOpenError(sublevel.apply(database, call));
  return database;
}

function explainCall(database: object, name: string, explain: (error: unknown) => never): void {
  const call = Reflect.get(database, name) as Call;
  const explained: Call = (...parameters) => {
    try {
      const result = call.apply(database, parameters);
      return isPromise(result) ? result.catch(explain) : result;
    } catch (error) {
      return explain(error);
    }
  };
  Object.defineProperty(database, name, { value: explained, configurable: true, writable: true });
}
