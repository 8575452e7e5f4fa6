/**
 * Tells callers why a database is not open.
 *
 * Most programs never wait for `open()`: the first to hear of a failure is a `get` or a `put`, and
 * abstract-level refuses it with a bare "not open". Here such a refusal gets the reason as `cause`.
 *
 * Cost: none while the database works. The methods are replaced when opening fails, and restored
 * when it is tried again.
 */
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

/** Why each database did not open the last time. */
const reasons = new WeakMap<object, unknown>();

/** Makes `database` and all its sublevels give the reason when they refuse a call. */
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
      // abstract-level tells a sublevel only that its parent is not open.
      reasons.set(database, (parent && reasons.get(parent)) ?? error);
      for (const name of CALLS) explainCall(database, name, explain);
      throw error;
    }
  };
  // Calls that wait for the database to open.
  hooks.deferAsync = (call, options) => defer.call(database, () => call().catch(explain), options);
  hooks._sublevel = (...call) => attachOpenError(sublevel.apply(database, call));
  return database;
}

function explainCall(database: object, name: string, explain: (error: unknown) => never): void {
  const call = Reflect.get(database, name) as Call;
  const explained: Call = (...parameters) => {
    try {
      const result = call.apply(database, parameters);
      return result instanceof Promise ? result.catch(explain) : result;
    } catch (error) {
      return explain(error);
    }
  };
  Object.defineProperty(database, name, { value: explained, configurable: true, writable: true });
}
