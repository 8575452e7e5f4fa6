/**
 * Converts a state to and from its JSON text in UTF-8, whatever its depth and size.
 *
 * Commands build a state a little at a time, so no check of one command bounds the whole. But
 * `JSON.stringify` overflows the stack at a few thousand levels, and V8 has no string of more than
 * 512 MiB. A state that could not be saved would stop every member, again after each restart. So
 * where the built-in functions fail, slower ones that use neither recursion nor one string take over.
 * Both produce and accept the same bytes.
 */

import { concat, pooledText } from '@ds/internal';
import type { Patch } from './draft/patches.ts';
import { setField } from './draft/patches.ts';

/** Below the longest string of every engine. */
const MAX_TEXT_BYTES = 2 ** 28;
const CHUNK_LENGTH = 2 ** 20;

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeState(state: object): Uint8Array {
  let text: string;
  try {
    text = JSON.stringify(state);
  } catch {
    // Engines differ in the errors for these two limits. Any other cause is thrown again there.
    return encodeByToken(state);
  }
  return pooledText(text);
}

/** `json` must come from `encodeState`; a snapshot's checksums ensure that. */
export function decodeState(json: Uint8Array): unknown {
  return json.length <= MAX_TEXT_BYTES ? JSON.parse(decoder.decode(json)) : decodeByToken(json);
}

function encodeByToken(state: object): Uint8Array {
  const encoder = new TextEncoder();
  const chunks: Uint8Array[] = [];
  let text = '';
  const write = (token: string): void => {
    if (text.length + token.length > CHUNK_LENGTH) {
      chunks.push(encoder.encode(text));
      text = '';
    }
    text += token;
  };
  /** The objects and arrays that have been begun and not ended. An array has no `keys`. */
  const open: { readonly keys?: string[]; readonly values: unknown[]; next: number }[] = [];
  const begin = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) write(JSON.stringify(value));
    else if (Array.isArray(value)) {
      write('[');
      open.push({ values: value, next: 0 });
    } else {
      write('{');
      open.push({ keys: Object.keys(value), values: Object.values(value), next: 0 });
    }
  };
  begin(state);
  while (open.length > 0) {
    const part = open.at(-1)!;
    const { keys, values, next } = part;
    if (next === values.length) {
      write(keys ? '}' : ']');
      open.pop();
      continue;
    }
    if (next > 0) write(',');
    if (keys) write(`${JSON.stringify(keys[next])}:`);
    part.next += 1;
    begin(values[next]);
  }
  return concat(...chunks, encoder.encode(text));
}

/** Like `JSON.parse`, for a text that is too long for one string. */
export function decodeByToken(json: Uint8Array): unknown {
  const root: unknown[] = [];
  const open: object[] = [root];
  /** The key that has been read, until its value has been. */
  let key: string | undefined;
  for (let at = 0; at < json.length;) {
    const start = at;
    const first = String.fromCharCode(json[start]!);
    at = tokenEnd(json, start);
    if (first === '}' || first === ']') open.pop();
    if (SEPARATORS.includes(first)) continue;
    const isPart = first === '{' || first === '[';
    const text = isPart ? (first === '{' ? '{}' : '[]') : decoder.decode(json.subarray(start, at));
    const value: unknown = JSON.parse(text);
    const parent = open.at(-1)!;
    if (Array.isArray(parent)) parent.push(value);
    else if (key === undefined) key = value as string;
    else {
      setField(parent, key, value);
      key = undefined;
    }
    if (isPart) open.push(value as object);
  }
  return root[0];
}

const SEPARATORS = ',:]}';
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

function tokenEnd(json: Uint8Array, start: number): number {
  let at = start + 1;
  if (json[start] === QUOTE) {
    while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1;
    return at + 1;
  }
  if (`${SEPARATORS}[{`.includes(String.fromCharCode(json[start]!))) return at;
  while (at < json.length && !SEPARATORS.includes(String.fromCharCode(json[at]!))) at += 1;
  return at;
}

/** The patches of one command. Their depth is bounded, unlike that of a state. */
export function decodePatches(json: Uint8Array): Patch[] {
  return JSON.parse(patchDecoder.decode(json));
}

const patchDecoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });
