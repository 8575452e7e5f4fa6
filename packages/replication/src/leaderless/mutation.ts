/**
 * A put or delete, and the key state that it produces. No I/O.
 *
 * Invariant: the new dot is later than every dot of the state and of the caller's context, and the
 * new state stays within `maxSiblings` and the size limit.
 */
import { type Ack, KvError } from '@ds/kv';
import {
  contextOf,
  EMPTY,
  encodeState,
  type KeyState,
  latestStamp,
  valuesOf,
} from '../conflicts/key-state.ts';
import { formatVersion } from '../conflicts/version.ts';
import type { LocalNode } from './node.ts';
import type { Settings } from './options.ts';

export interface Mutation {
  readonly key: Uint8Array;
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
  /** The writes that it supersedes. */
  readonly context: KeyState;
  readonly ack: Ack;
}

/** The state after a write, and the write's version. */
export interface Mutated {
  readonly bytes: Uint8Array;
  readonly version: string;
}

/** Whether one more sibling would exceed a limit. */
export function exceedsLimits(state: KeyState, value: Uint8Array, limits: Settings): boolean {
  const values = valuesOf(state);
  const overhead = 20 * (state.vector.length + state.siblings.length + 2);
  const bytes = values.reduce((sum, each) => sum + each.length, value.length + overhead);
  return values.length >= limits.maxSiblings || bytes > limits.maxStateBytes;
}

/** @throws {KvError} `KV_TOO_LARGE`, or `KV_REJECTED` if this node's clock is ahead */
export function mutate(
  node: LocalNode,
  state: KeyState,
  mutation: Mutation,
  writer: number,
): Mutated {
  const { resolution, time, settings } = node;
  const { key, context } = mutation;
  let { value } = mutation;
  let base = resolution.kind === 'last-wins' ? EMPTY : resolution.join(state, context);
  if (value !== undefined && resolution.kind === 'merge' && exceedsLimits(base, value, settings)) {
    value = resolution.fold(key, [...valuesOf(base), value]);
    base = contextOf(base);
  }
  if (value !== undefined && exceedsLimits(base, value, settings)) {
    throw new KvError(
      'KV_TOO_LARGE',
      `the key has ${valuesOf(base).length} concurrent values, and one more would exceed ` +
        `${settings.maxSiblings} (maxSiblings) or ${settings.maxStateBytes} bytes; ` +
        'pass the version you read as `replaces`, or use update()',
      { key },
    );
  }
  const dot = { writer, stamp: time.next(Math.max(latestStamp(state), latestStamp(base))) };
  const next = resolution.write(base, dot, value);
  return { bytes: encodeState(next), version: formatVersion(key, contextOf(next, dot)) };
}

export function uncertain(key: Uint8Array, cause: unknown): KvError {
  const message = `the write may or may not take effect: ${String(cause)}; read the key to find out`;
  return new KvError('KV_UNCERTAIN', message, { cause, key });
}
