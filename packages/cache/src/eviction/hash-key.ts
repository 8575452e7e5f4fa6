/**
 * A 32-bit hash for keys of any type.
 *
 * It covers the whole key, because the eviction policy takes keys with one hash for one key.
 */
const FNV_PRIME = 0x01000193;
const FNV_START = 0x811c9dc5;

const scratch = new DataView(new ArrayBuffer(8));
const identities = new WeakMap<object, number>();
let lastIdentity = 0;

export function hashKey(key: unknown): number {
  switch (typeof key) {
    case 'string':
      return mixed(hashText(key));
    case 'number':
      if ((key | 0) === key) return mixed(key);
      scratch.setFloat64(0, key);
      return mixed(scratch.getInt32(0) ^ Math.imul(scratch.getInt32(4), FNV_PRIME));
    case 'bigint':
      return mixed(hashText(key.toString(16)));
    case 'object':
    case 'function':
      return key === null ? 1 : mixed(identityOf(key));
    case 'symbol':
      return mixed(hashText(key.description ?? ''));
    default:
      return key === true ? 2 : 3;
  }
}

/**
 * FNV-1a over the length and the characters of a string. Even and odd characters use separate
 * accumulators, which the CPU updates in parallel.
 */
function hashText(text: string): number {
  const { length } = text;
  let even = FNV_START ^ length;
  let odd = FNV_START;
  for (let i = 0; i < length - 1; i += 2) {
    even = Math.imul(even ^ text.charCodeAt(i), FNV_PRIME);
    odd = Math.imul(odd ^ text.charCodeAt(i + 1), FNV_PRIME);
  }
  if ((length & 1) === 1) odd = Math.imul(odd ^ text.charCodeAt(length - 1), FNV_PRIME);
  return even ^ Math.imul(odd, 0x9e3779b1);
}

/** The MurmurHash3 finalizer, which makes every output bit depend on every input bit. */
function mixed(hash: number): number {
  let h = hash;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}

function identityOf(key: object): number {
  let identity = identities.get(key);
  if (identity === undefined) {
    identity = ++lastIdentity;
    identities.set(key, identity);
  }
  return identity;
}
