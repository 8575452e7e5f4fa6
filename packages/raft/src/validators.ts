/** Argument validators shared by this package's public functions. */

import {
  type Fields,
  flag,
  keyValueStore,
  MONOTONIC_CLOCK,
  object,
  signal,
  TRANSPORT,
  type Validator,
  validator,
} from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { checkNodeId, type NodeId } from '@ds/transport';
import { isCount } from './counts.ts';

export const nodeId: Validator<NodeId> = validator(
  'a node id (a string of 1 to 128 bytes)',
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

/** An address is opaque, but must fit the configuration encoding. */
export const address: Validator<string> = validator(
  'a well-formed Unicode string of up to 250 bytes',
  (value) =>
    typeof value === 'string' &&
    value.isWellFormed() &&
    new TextEncoder().encode(value).length <= 250,
  'string',
);

export const clock: Validator = MONOTONIC_CLOCK;
export const transport: Validator = TRANSPORT;
export const fileSystem: Validator<FileSystem> = object<FileSystem>('a FileSystem', 'open', 'lock');
export const store: Validator = keyValueStore('snapshot', 'sync');

/** A number that every member's decoder accepts; see log/entry.ts. */
export const count: Validator<number> = validator(
  'an integer from 0 to 2 ** 49',
  isCount,
  'number',
);

/** Options of every call that waits. */
export const WAIT: Fields<{ readonly signal?: AbortSignal | undefined }> = { signal };

export const CLOSE: Fields<{
  readonly transfer?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}> = { transfer: flag, signal };
