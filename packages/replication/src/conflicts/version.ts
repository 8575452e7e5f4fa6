/**
 * The text of a version: a causal context and a checksum that ties it to its key. Applied to
 * another key, a context would supersede writes that the caller never saw.
 */
import { xxh32 } from '@ds/hashring';
import { show } from '@ds/internal';
import { decodeState, encodeState, isTombstone, type KeyState } from './key-state.ts';

/** One character per byte. */
export function binaryText(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4096) {
    const part = bytes.length <= 4096 ? bytes : bytes.subarray(at, at + 4096);
    text += String.fromCharCode.apply(null, part as unknown as number[]);
  }
  return text;
}

export function formatVersion(key: Uint8Array, context: KeyState): string {
  const bytes = encodeState(context);
  return `d${xxh32(bytes, xxh32(key)).toString(36)}.${btoa(binaryText(bytes))}`;
}

/** @throws {RangeError} unless `version` came from {@link formatVersion} for this key */
export function parseVersion(key: Uint8Array, version: string): KeyState {
  let cause: unknown;
  try {
    const dot = version.indexOf('.');
    const text = atob(version.slice(dot + 1));
    const bytes = new Uint8Array(text.length);
    for (let at = 0; at < text.length; at += 1) bytes[at] = text.charCodeAt(at);
    if (version.slice(0, dot) === `d${xxh32(bytes, xxh32(key)).toString(36)}`) {
      const context = decodeState(bytes);
      if (isTombstone(context)) return context;
    }
  } catch (error) {
    cause = error;
  }
  const message = `replaces must be a version of this key in this store, got ${show(version)}`;
  throw new RangeError(message, { cause });
}
