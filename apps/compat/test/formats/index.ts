import { AUDIT_FORMATS } from './audit-log.ts';
import { CRDT_FORMATS } from './crdt.ts';
import type { Format } from './format.ts';
import { JOURNAL_FORMATS } from './journal.ts';
import { RAFT_FORMATS } from './raft.ts';
import { RAFT_MEMBER_FORMATS } from './raft-member.ts';
import { RECORD_FORMATS } from './records.ts';
import { SAGA_FORMATS } from './saga.ts';
import { SAGA_FUNCTION_FORMATS } from './saga-functions.ts';
import { SAGA_RUN_FORMATS } from './saga-runs.ts';
import { STORAGE_FORMATS } from './storage.ts';
import { TYPED_FORMATS } from './typed.ts';
import { VALUE_FORMATS } from './values.ts';

export { CLUSTER_STORE_FORMATS } from './cluster-stores.ts';
export { KV_FORMATS } from './kv.ts';
export { POSTGRES_FORMATS } from './postgres.ts';
export { PROGRAM_FORMATS } from './programs.ts';
export { REDIS_FORMATS } from './redis.ts';

/** Formats that need no other process. */
export const LIBRARY_FORMATS: readonly Format[] = [
  ...STORAGE_FORMATS,
  ...TYPED_FORMATS,
  ...RAFT_FORMATS,
  ...RAFT_MEMBER_FORMATS,
  ...JOURNAL_FORMATS,
  ...SAGA_FORMATS,
  ...SAGA_FUNCTION_FORMATS,
  ...SAGA_RUN_FORMATS,
  ...RECORD_FORMATS,
  ...VALUE_FORMATS,
  ...CRDT_FORMATS,
  ...AUDIT_FORMATS,
];
export { RAFT_STORE_FORMATS } from './raft-store.ts';
