/** Argument validators for the state-based CRDTs, with fast paths for mutators. */
import { argument, integer, isPlainObject, type Validator, validator } from '@ds/internal';
import type { Key } from './encoding/keys.ts';
import type { Plain } from './encoding/plain.ts';
import type { Lattice, ReplicaId } from './state-based/crdt.ts';

export const replicaId: Validator<ReplicaId> = /* @__PURE__ */ integer(0, 2 ** 32 - 1);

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
    const type = (value ?? {}) as Partial<Lattice<never>>;
    return Number.isInteger(type.tag) && METHODS.every((name) => typeof type[name] === 'function');
  },
);

export function checkReplica(replica: ReplicaId): void {
  if (typeof replica !== 'number' || replica >>> 0 !== replica) {
    argument('a replica', replica, replicaId);
  }
}

/**
 * Rejects a key that cannot be encoded. Otherwise the error would surface only when the state is
 * saved.
 */
export function checkKey(value: Key): void {
  if (!isKey(value)) argument('a key or element', value, key);
}

export function checkPlain(value: Plain): void {
  if (!isKey(value)) argument('a value', value, plain);
}

function isKey(value: unknown): boolean {
  const type = typeof value;
  return type === 'string' || type === 'boolean' || value === null || Number.isFinite(value);
}

function isPlain(value: unknown, depth: number): boolean {
  if (isKey(value) || value instanceof Uint8Array) return true;
  if (typeof value !== 'object' || value === null || depth > 64) return false;
  if (Array.isArray(value)) return value.every((item) => isPlain(item, depth + 1));
  const isRecord = isPlainObject(value);
  // The decoder rejects the key `__proto__`.
  if (!isRecord || Object.hasOwn(value, '__proto__')) return false;
  return Object.values(value).every((item) => isPlain(item, depth + 1));
}
