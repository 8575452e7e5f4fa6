/**
 * Fences on the wire. A shard router sends the same few fences with all of its calls, so a reused
 * fence of one key is packed into a string: the key in base64, a space and the version. Each side
 * converts and validates it once, and then finds it in a cache.
 *
 * The string is self-contained, so a lost message, a failover or an eviction needs no recovery. The
 * store still checks the version on every call.
 */
import { fromBase64, toBase64 } from '@ds/internal';
import type { Fence } from '../backend.ts';

export type WireFences = string | readonly (readonly [key: Uint8Array, version: string])[];

const MAX_PACKED_LENGTH = 256;
const MAX_CACHED = 4_096;
const PACKED = /^((?:[A-Za-z\d+/]{4})*[A-Za-z\d+/]{2}(?:[A-Za-z\d+/][A-Za-z\d+/=]|==)) (.*)$/s;

const packed = new WeakMap<readonly Fence[], string>();

export function encodeFences(fences: readonly Fence[]): WireFences {
  const text = fences.length === 1 ? (packed.get(fences) ?? pack(fences)) : undefined;
  return text ?? fences.map(({ key, version }) => [key, version]);
}

/** `createKv` freezes the fences that it reuses. */
function pack(fences: readonly Fence[]): string | undefined {
  if (!Object.isFrozen(fences)) return undefined;
  const text = `${toBase64(fences[0]!.key)} ${fences[0]!.version}`;
  if (text.length > MAX_PACKED_LENGTH) return undefined;
  packed.set(fences, text);
  return text;
}

export class FenceDecoder {
  readonly #cache = new Map<string, readonly Fence[]>();

  /** @throws {TypeError} if a packed fence is malformed */
  decode(wire: WireFences): readonly Fence[] | undefined {
    if (typeof wire === 'string') return this.#cache.get(wire) ?? this.#unpack(wire);
    return wire.length === 0 ? undefined : wire.map(([key, version]) => ({ key, version }));
  }

  #unpack(text: string): readonly Fence[] {
    const match = text.length <= MAX_PACKED_LENGTH && PACKED.exec(text);
    if (!match) {
      throw new TypeError(
        `a packed fence must be a key in base64, a space and a version, in at most ${MAX_PACKED_LENGTH} characters`,
      );
    }
    // Frozen, so that the served `Kv` validates and copies it only once.
    const fences = Object.freeze([{ key: fromBase64(match[1]!), version: match[2]! }]);
    if (this.#cache.size >= MAX_CACHED) this.#cache.clear();
    this.#cache.set(text, fences);
    return fences;
  }
}
