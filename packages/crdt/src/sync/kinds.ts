/** What arguments have to be. */
import { integer, type Validator, validator } from '@ds/internal';
import type { ReplicaId } from '../crdt.ts';
import type { VersionVector } from './version-vector.ts';

export const replicaId: Validator<ReplicaId> = integer(0, 2 ** 32 - 1);
/** Its entries are looked at where they are written. */
export const versionVector: Validator<VersionVector> = validator(
  'a Map from replica id to change count, as version() returns',
  (value) => value instanceof Map,
);
/** How many changes of a replica, or of all, are known. */
export const changeCount: Validator<number> = integer(0);
