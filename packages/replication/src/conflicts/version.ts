/**
 * Formats and parses the `version` string of a key. It holds the key's causal context (which writes
 * the reader has seen), and a checksum that covers the key. The checksum stops a version from being
 * used with another key, where it would overwrite writes that the caller never saw.
 */
import { xxh32 } from '@ds/hashring/internal';
import { fromBase64, show, toBase64 } from '@ds/internal';
import { decodeState, encodeState, isTombstone, type KeyState } from './key-state.ts';

export function formatVersion(key: Uint8Array, context: KeyState): string {
  const bytes = encodeState(context);
  return `d${xxh32(bytes, xxh32(key)).toString(36)}.${toBase64(bytes)}`;
}

/** @throws {RangeError} unless `version` came from {@link formatVersion} for this key */
export function parseVersion(key: Uint8Array, version: string): KeyState {
  let cause: unknown;
  try {
    const dot = version.indexOf('.');
    const bytes = fromBase64(version.slice(dot + 1));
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
