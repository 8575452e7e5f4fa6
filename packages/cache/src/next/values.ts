/** Converts the values that Next.js caches, which contain buffers and maps, to JSON and back. */
import { fromBase64, hasMethods, isMap, toBase64 } from '@ds/internal';

/** Each container names its kind, so no data of the application can be mistaken for one. */
export type Packed =
  | string
  | number
  | boolean
  | null
  | readonly ['bytes', string]
  | readonly ['array', readonly Packed[]]
  | readonly ['map' | 'object', readonly (readonly [string, Packed])[]];

/** A page or data, as the handler stores it. */
export interface StoredEntry {
  readonly entry: Packed;
  /** When the rendering began. */
  readonly startedAtMs: number;
  /** Each tag, with the time from which a revalidation makes the entry invalid. */
  readonly tags: readonly (readonly [tag: string, sinceMs: number])[];
  /** Whether it is a copy of the build's files. */
  readonly isBuilt?: true;
  /** Marks a build's data that its servers may use. */
  readonly isForServers?: true;
}

export function pack(value: unknown): Packed {
  // As in JSON, which is how Next.js itself stores a page's props.
  if (typeof value === 'number' && !Number.isFinite(value)) return null;
  if (typeof value !== 'object' || value === null) return (value ?? null) as Packed;
  if (value instanceof Uint8Array) return ['bytes', toBase64(value)];
  if (hasMethods(value, 'toJSON')) return pack((value as Date).toJSON());
  if (Array.isArray(value)) return ['array', value.map(pack)];
  const entries = isMap(value) ? ([...value] as [string, unknown][]) : Object.entries(value);
  const defined = entries.filter(([, each]) => each !== undefined);
  return [isMap(value) ? 'map' : 'object', defined.map(([key, each]) => [key, pack(each)])];
}

/** Returns a new copy on each call, because Next.js modifies the headers of a cached page. */
export function unpack(packed: Packed): unknown {
  if (typeof packed !== 'object' || packed === null) return packed;
  if (packed[0] === 'bytes') return Buffer.from(fromBase64(packed[1]).buffer);
  if (packed[0] === 'array') return packed[1].map(unpack);
  const entries = packed[1].map(([key, each]) => [key, unpack(each)] as const);
  return packed[0] === 'map' ? new Map(entries) : Object.fromEntries(entries);
}
