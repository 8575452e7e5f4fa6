/** Keys, which are byte strings in lexicographic order. */

export function concat(...parts: readonly ArrayLike<number>[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/** `key` behind the one byte that names its table or key space. */
export function prefixedKey(prefix: number, key: Uint8Array): Uint8Array {
  const prefixed = new Uint8Array(key.length + 1);
  prefixed[0] = prefix;
  prefixed.set(key, 1);
  return prefixed;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false;
  return true;
}

/** The smallest key after `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The smallest key after all keys with `prefix`; undefined if there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  const length = prefix.findLastIndex((byte) => byte !== 0xff) + 1;
  if (length === 0) return undefined;
  // `subarray` would make V8 move a short array's bytes off its heap, which costs far more than the loop.
  const end = new Uint8Array(length);
  for (let i = 0; i < length; i += 1) end[i] = prefix[i]!;
  end[length - 1]! += 1;
  return end;
}

/** A key for an error message: quoted, escaped and truncated. */
export function showKey(key: Uint8Array): string {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(key.subarray(0, 80));
  return JSON.stringify(key.length > 80 ? `${text}...` : text);
}
