/** Deprecated names of `@ds/crdt/sync`. */
import { decodeVersion, encodeVersion, type VersionVector } from './version-vector.ts';

/** @deprecated Use {@link VersionVector}. */
export type Known = VersionVector;

/** @deprecated Use {@link encodeVersion}. */
export const encodeKnown: typeof encodeVersion = encodeVersion;

/** @deprecated Use {@link decodeVersion}. */
export const decodeKnown: typeof decodeVersion = decodeVersion;

/** @deprecated Use `Replicable`, in which `known()` is called `version()`. */
export interface Replicated {
  known(after?: number): VersionVector;
  updateSince(version: VersionVector, maxBytes?: number, after?: number): Uint8Array;
  apply(update: Uint8Array): VersionVector | void;
  readonly replica?: number;
  readonly edits?: number;
  onChange?(listener: (change: unknown, origin: 'local' | 'remote') => void): () => void;
}
