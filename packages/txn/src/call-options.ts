/**
 * The options of a call of `tx`. Programs share helpers between a store and its transactions, so a
 * call accepts every option of a `Kv` that the transaction can honour. It rejects the others,
 * because ignoring one could lose data, as `if: 'absent'` would.
 */
import {
  checkNarrowing,
  checkOptions,
  type Fields,
  flag,
  integer,
  isContextField,
  narrowing,
  signal,
} from '@ds/internal';

/** The options that change what a call does. */
export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  readonly ttlMs?: number;
  readonly keepTtl?: boolean | undefined;
}

const FIELDS: Fields<Pick<CallOptions, 'signal'>> = { signal };
const PUT_FIELDS: Fields<CallOptions> = {
  signal,
  // At most a hundred years.
  ttlMs: /* @__PURE__ */ narrowing(/* @__PURE__ */ integer(1, 100 * 366 * 86_400_000)),
  keepTtl: flag,
};
const NONE: CallOptions = {};
/** The options of a `Kv` call that a transaction expresses by a read. */
const CONDITIONS: readonly string[] = ['if', 'replaces', 'fence'];

/** @throws {TypeError} for an option that the transaction cannot honour */
export function checkCallOptions(method: string, options: unknown): CallOptions {
  // `isGuest && { ttlMs }` gives any falsy value.
  if (!options) return NONE;
  const isPut = method === 'put';
  if (typeof options !== 'object' || Array.isArray(options)) {
    // `keys.map(tx.get, tx)` passes a position. After a value, a number could be meant as a TTL.
    return isPut ? checkOptions('put', options as CallOptions, PUT_FIELDS) : NONE;
  }
  const fields = isPut ? PUT_FIELDS : FIELDS;
  for (const [name, value] of Object.entries(options)) {
    if (Object.hasOwn(fields, name) || isAlreadyMet(name, value)) continue;
    if (isContextField(options, name, fields)) continue;
    const remedy = CONDITIONS.includes(name)
      ? 'read the key with tx.get instead: the transaction commits only if it is unchanged'
      : 'remove it';
    throw new TypeError(`tx.${method} has no option '${name}'; ${remedy}`);
  }
  for (const name of ['if', 'fence']) checkNarrowing(`tx.${method}`, options, name);

  const given = options as CallOptions;
  const wanted = { signal: given.signal || undefined };
  if (!isPut) return checkOptions(method, wanted, FIELDS);
  const expiry = 'ttlMs' in given && { ttlMs: given.ttlMs };
  return checkOptions(method, { ...wanted, ...expiry, keepTtl: given.keepTtl }, PUT_FIELDS);
}

/** Whether an option asks for nothing beyond what every transaction does. */
function isAlreadyMet(name: string, value: unknown): boolean {
  if (value === undefined || value === null || value === false) return true;
  switch (name) {
    // The isolation level of the transaction decides what its reads see.
    case 'consistency':
    case 'bookmark':
    // Without the reserve, a full disk fails the commit, and the caller is told.
    case 'useReserve':
      return true;
    // A commit does not wait for every replica.
    case 'ack':
      return value !== 'all';
    case 'fence':
      return Array.isArray(value) && value.length === 0;
    default:
      return false;
  }
}
