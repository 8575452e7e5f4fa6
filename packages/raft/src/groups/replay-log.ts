/**
 * Shows the state that a member would have if its whole log were committed, which is what forcing a
 * new cluster from it would keep. A survivor without a quorum cannot learn which entries committed.
 *
 * A second state machine applies the entries to a snapshot of the store, and keeps its changes in
 * memory. The member itself is not changed. Cost: the entries that the store lacks.
 */
import { type Clock, sleep } from '@ds/clock';
import { type KeyValueStore, type Snapshot, WriteSet } from '@ds/storage';
import { RaftError } from '../errors.ts';
import type { StateMachine } from '../interfaces/state-machine.ts';
import type { LogEntry } from '../log/entry.ts';
import type { RaftLog } from '../log/raft-log.ts';

/** A copy of a state machine that has applied the whole log. */
export interface ReplayedMachine<Machine> {
  /** It can be read, but takes no snapshot. */
  readonly machine: Machine;
  /** Frees the copy. */
  release(): void;
}

const BATCH_BYTES = 2 ** 16;

/** @throws {RaftError} `RAFT_RESTORING` while the member restores a snapshot */
export async function replayLog<Machine extends StateMachine>(
  { log, store }: { readonly log: RaftLog; readonly store: KeyValueStore },
  openMachine: (store: KeyValueStore) => Promise<Machine>,
  clock: Clock,
): Promise<ReplayedMachine<Machine>> {
  if (log.stagedSnapshot() !== undefined) throw restoring();
  const snapshot = store.snapshot();
  try {
    const machine = await openMachine(overlayOf(store, snapshot));
    // Read in one step, because a new leader may replace the end of the log.
    for (const entries of batchesAfter(log, machine.appliedIndex)) {
      await machine.apply(entries);
      await sleep(clock, 0);
    }
    return { machine, release: () => snapshot.release() };
  } catch (error) {
    snapshot.release();
    throw error;
  }
}

function batchesAfter(log: RaftLog, index: number): LogEntry[][] {
  const { base, lastIndex } = log.recovered();
  if (index < base.index) throw restoring();
  const batches: LogEntry[][] = [];
  for (let next = index + 1; next <= lastIndex; next += batches.at(-1)!.length) {
    batches.push(log.read(next, lastIndex, BATCH_BYTES));
  }
  return batches;
}

function overlayOf(store: KeyValueStore, snapshot: Snapshot): KeyValueStore {
  const changes = new WriteSet(snapshot);
  const done = async (): Promise<void> => {};
  return {
    maxKeyBytes: store.maxKeyBytes,
    maxValueBytes: store.maxValueBytes,
    get: (key) => changes.get(key),
    range: (bounds) => changes.range(bounds) as ReturnType<KeyValueStore['range']>,
    async write(batch) {
      for (const each of batch) {
        if (each.type === 'deleteRange') throw new TypeError('a replay cannot delete a range');
        if (each.type === 'put') changes.put(each.key, each.value);
        else changes.delete(each.key);
      }
    },
    snapshot() {
      throw new TypeError('a replayed state machine takes no snapshot; read it directly');
    },
    status: () => store.status(),
    sync: done,
    close: done,
    [Symbol.asyncDispose]: done,
  };
}

function restoring(): RaftError {
  return new RaftError('RAFT_RESTORING', 'the member is restoring a snapshot; retry shortly');
}
