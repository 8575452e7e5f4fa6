/** Kinds of arguments that several borders of this package take. */

import type { Clock } from '@ds/clock';
import {
  type Fields,
  flag,
  object,
  required,
  signal,
  type Validator,
  validator,
} from '@ds/internal';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { checkNodeId, type NodeId, type Transport } from '@ds/transport';
import { isCount, type SessionTag } from './log/entry.ts';

export const nodeId: Validator<NodeId> = validator(
  "a node's id, a string of 1 to 128 bytes",
  (value) => {
    try {
      checkNodeId(value as NodeId);
      return true;
    } catch {
      return false;
    }
  },
  'string',
);

/** Opaque, but for what the bytes of a configuration hold. */
export const address: Validator<string> = validator(
  'a string of whole characters, up to 250 bytes',
  (value) =>
    typeof value === 'string' &&
    value.isWellFormed() &&
    new TextEncoder().encode(value).length <= 250,
  'string',
);

export const clock: Validator<Clock> = object<Clock>('a Clock', 'monotonic', 'setTimer');
export const transport: Validator<Transport> = object<Transport>(
  'a Transport',
  'channel',
  'onPeer',
);
export const fileSystem: Validator<FileSystem> = object<FileSystem>('a FileSystem', 'open', 'lock');
export const store: Validator<KeyValueStore> = object<KeyValueStore>(
  'a KeyValueStore',
  'get',
  'range',
  'write',
  'snapshot',
  'sync',
);

/** A number that every member takes: see `entry.ts`. */
export const count: Validator<number> = validator(
  'a whole number from 0 to 2 ** 49',
  isCount,
  'number',
);

export const TAG: Fields<SessionTag> = {
  session: required(count),
  sequence: required(count),
  acknowledged: required(count),
};

/** What every call takes that waits. */
export const WAIT: Fields<{ readonly signal?: AbortSignal | undefined }> = { signal };

export const CLOSE: Fields<{ readonly transfer?: boolean | undefined }> = { transfer: flag };
