/** Argument validators for the state-based CRDTs, with fast paths for mutators. */
import { argument, isPlainObject, type Validator, validator } from '@ds/internal';
import type { Key } from '../encoding/keys.ts';
import type { Plain } from '../encoding/plain.ts';
import type { Lattice, ReplicaId } from './crdt.ts';

export const replicaId: Validator<ReplicaId> = /* @__PURE__ */ validator(
  'an integer from 0 to 4294967295',
  (value) => typeof value === 'number' && value >>> 0 === value,
  'number',
);

const key: Validator<Key> = /* @__PURE__ */ validator(
  'a string, a finite number, true, false or null',
  isKey,
);

export const plain: Validator<Plain> = /* @__PURE__ */ validator(
  'plain data (JSON or bytes), without undefined, NaN or dates',
  (value) => isPlain(value, 0),
);

const METHODS = ['initial', 'value', 'join', 'absorb', 'write', 'read'] as const;

export const lattice: Validator<Lattice<never>> = /* @__PURE__ */ validator(
  'a replicated type, such as gCounter or orSet()',
  (value) => {
    const type = value as Partial<Lattice<never>> | undefined;
    return (
      Number.isInteger(type?.tag) && METHODS.every((name) => typeof type?.[name] === 'function')
    );
  },
);

export function checkReplica(replica: ReplicaId): void {
  if (!replicaId.accepts(replica)) argument('a replica', replica, replicaId);
}

/**
 * Returns a key as other replicas will decode it: with U+FFFD for each lone surrogate. Rejects a
 * key that cannot be encoded. Otherwise the error would surface only when the state is saved.
 */
export function storedKey<Name extends Key>(value: Name): Name {
  if (typeof value === 'string') return value.toWellFormed() as Name;
  if (!isKey(value)) argument('a key or element', value, key);
  return value;
}

/** Like {@link storedKey}, for a value. Copies the value only if it contains a lone surrogate or bytes. */
export function storedValue<Value extends Plain>(value: Value): Value {
  return isPlain(value, 0, true) ? value : (storedCopy(argument('a value', value, plain)) as Value);
}

function storedCopy(value: Plain): Plain {
  if (typeof value === 'string') return value.toWellFormed();
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map(storedCopy);
  // An entry is an array, so this covers the property names too.
  return isPlainObject(value) ? Object.fromEntries(storedCopy(Object.entries(value)) as []) : value;
}

export function isKey(value: unknown): boolean {
  return (
    typeof value === 'string' ||
    typeof value === 'boolean' ||
    value === null ||
    Number.isFinite(value)
  );
}

/** With `needsNoCopy`, no string or property name may contain a lone surrogate. */
function isPlain(value: unknown, depth: number, needsNoCopy?: boolean): boolean {
  if (needsNoCopy && typeof value === 'string') return value.isWellFormed();
  if (isKey(value)) return true;
  if (value instanceof Uint8Array) return !needsNoCopy;
  if (depth > 64) return false;
  const accepts = (item: unknown): boolean => isPlain(item, depth + 1, needsNoCopy);
  if (Array.isArray(value)) return value.every(accepts);
  return (
    isPlainObject(value) &&
    // The decoder rejects the key `__proto__`.
    Object.keys(value).every(
      (name) => name !== '__proto__' && accepts(name) && accepts(value[name]),
    )
  );
}
