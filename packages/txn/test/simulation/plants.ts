/** Planted bugs on one store and across shards. */

import { Contender } from '../../src/distributed/contender.ts';
import { Intents } from '../../src/distributed/intents.ts';
import { Locks } from '../../src/distributed/locks.ts';
import { Queue } from '../../src/distributed/queue.ts';
import { ReadSet as DistributedReads } from '../../src/distributed/read-set.ts';
import { Records } from '../../src/distributed/records.ts';
import { Commit } from '../../src/distributed/two-phase-commit.ts';
import { Execution } from '../../src/execution.ts';
import { CommitPipeline } from '../../src/local/commit-pipeline.ts';
import { LocalAttempt } from '../../src/local/local-attempt.ts';
import { Versions } from '../../src/local/mvcc.ts';
import { LockWaits } from '../../src/locks/lock-waits.ts';
import { LockTable } from '../../src/locks/two-phase-locking.ts';
import { ConflictGraph, ReadSet } from '../../src/ssi-conflict-graph.ts';
import { type Mutants, replacing } from '../mutants.ts';
import { runContention } from './contention.ts';
import { runModelShards } from './model-shards.ts';
import { ENGINES, runOneStore } from './one-store.ts';
import { concurrentOrders } from './orders.ts';
import {
  evasiveToken,
  forgottenCommit,
  lateWrite,
  lostConnection,
  recoveryDuringCommit,
} from './schedules.ts';

const GRANTED = { deadlocks: [] };
const nothing = () => async () => {};

const ONE_STORE: Mutants = {
  simulate: (seed) => runOneStore(seed, ENGINES.lsm),
  scripted: {},
  plants: {
    'a commit is acknowledged before its sync': replacing(
      CommitPipeline,
      'wait',
      () => () => false,
    ),
    'an error is thrown from a commit that is not durable': replacing(
      LocalAttempt,
      'rollback',
      () =>
        function (this: LocalAttempt) {
          this.abort(undefined);
        },
    ),
    'a serial transaction ignores locks': replacing(
      LockWaits,
      'lockSpan',
      (sound) =>
        function (this: LockWaits, owner, span, mode) {
          return mode === 'exclusive' ? undefined : sound.call(this, owner, span, mode);
        },
    ),
    'the store overwrites a value that a snapshot sees': replacing(
      Versions,
      'preserve',
      () => () => {},
    ),
    'a range reads past its snapshot': replacing(
      Versions,
      'range',
      (sound) =>
        function (this: Versions, scan, _, writes) {
          return sound.call(this, scan, this.sequence, writes);
        },
    ),
    'a range misses the writes of its own transaction': replacing(
      Versions,
      'range',
      (sound) =>
        function (this: Versions, scan, snapshot) {
          return sound.call(this, scan, snapshot, []);
        },
    ),
    'the second committer wins too': replacing(Versions, 'lastWrite', () => () => undefined),
    'a snapshot is never closed': replacing(Versions, 'closeSnapshot', () => () => {}),
    'the conflict graph ignores keys that were read': replacing(ReadSet, 'addKey', () => () => {}),
    'the conflict graph ignores ranges': replacing(ReadSet, 'addRange', () => () => {}),
    'the conflict graph ignores read-only transactions': replacing(
      ConflictGraph,
      'commit',
      (sound) =>
        function (this: ConflictGraph, reads, keys, at) {
          const written = [...keys];
          return written.length > 0 ? sound.call(this, reads, written, at) : undefined;
        },
    ),
    'a read takes no lock': replacing(
      LockTable,
      'lockKey',
      (sound) =>
        function (this: LockTable, owner, key, mode) {
          return mode === 'shared' ? GRANTED : sound.call(this, owner, key, mode);
        },
    ),
    'a range takes no lock': replacing(LockTable, 'lockRange', () => () => GRANTED),
    'a deadlock is not detected': replacing(LockTable, 'findCycle', () => () => undefined),
    'an attempt commits after its function has caught a conflict': replacing(
      Execution,
      'fail',
      () => (reason) => reason,
    ),
  },
};

const UNCONDITIONAL_COMMIT = 'the commit overwrites an abort';
const UNCERTAIN_AS_ABORTED = 'an uncertain commit is reported as aborted';
const SILENT_DELETION = 'a key is created and deleted unnoticed during validation';
const FORGOTTEN_AS_ABORTED = 'resolve reports a forgotten commit as aborted';
const UNFENCED_RESOLVE = 'resolve does not fence off a late commit';

const SHARDS: Mutants = {
  simulate: runModelShards,
  scripted: {
    [UNCONDITIONAL_COMMIT]: recoveryDuringCommit,
    [UNCERTAIN_AS_ABORTED]: lostConnection,
    [UNFENCED_RESOLVE]: lateWrite,
    [FORGOTTEN_AS_ABORTED]: forgottenCommit,
    [SILENT_DELETION]: evasiveToken,
  },
  plants: {
    'keys that were read are not validated': replacing(DistributedReads, 'checkKeys', nothing),
    'ranges are not validated': replacing(DistributedReads, 'checkRanges', () => async () => []),
    'a read-only transaction is not validated': replacing(
      DistributedReads,
      'validateReadOnly',
      nothing,
    ),
    'a phantom that the transaction overwrites is accepted': replacing(
      DistributedReads,
      'rejectPhantoms',
      () => () => {},
    ),
    [UNCONDITIONAL_COMMIT]: replacing(
      Commit,
      'commitStep',
      (sound) =>
        function (this: Commit, pending) {
          return { ...sound.call(this, pending), if: undefined as never };
        },
    ),
    [UNCERTAIN_AS_ABORTED]: replacing(Commit, 'hadNoEffect', () => () => true),
    [SILENT_DELETION]: replacing(Commit, 'announceDeletions', nothing),
    [UNFENCED_RESOLVE]: replacing(Records, 'fenceLateCommits', nothing),
    [FORGOTTEN_AS_ABORTED]: replacing(Records, 'mayBeForgotten', () => async () => false),
    'a reader rolls back an intent without aborting its transaction': replacing(
      Intents,
      'abortPending',
      () => async () => true,
    ),
    'an aborted intent is rolled forward': replacing(
      Intents,
      'valueAfter',
      () =>
        ({ after }) =>
          after,
    ),
    'the record is deleted before its intents': replacing(Intents, 'release', nothing),
  },
};

const NO_LOCKS = 'the transactions of one process do not wait for each other';

const QUEUEING: Mutants = {
  simulate: runContention,
  scripted: { [NO_LOCKS]: () => concurrentOrders(1, 1) },
  plants: {
    [NO_LOCKS]: replacing(Locks, 'findConflict', () => () => undefined),
    'writers ignore the claims of other processes': replacing(Queue, 'blocks', () => () => false),
    'the claim of a dead process never expires': replacing(Queue, 'living', () => (claims) => [
      ...claims,
    ]),
    'a loser never queues': replacing(Contender, 'noteLoss', () => () => {}),
    'a claim is kept after its transactions have ended': replacing(Queue, 'leave', () => () => {}),
  },
};

export const MUTANTS: readonly Mutants[] = [ONE_STORE, SHARDS, QUEUEING];
