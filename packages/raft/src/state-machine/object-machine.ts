/**
 * A state machine whose state is one JSON object in memory (object-state.ts).
 *
 * It is the key-value state machine on a store in memory, which keeps the sessions and the applied
 * index. A snapshot has that machine's format, with the object's JSON text as the user's records.
 * `sync` writes such a snapshot to one file and renames it into place, so that the log can be
 * compacted. A restart reads the file, and the log supplies the rest.
 *
 * Invariant: the object and the store have applied the same entries, whenever other code runs.
 * Cost: `snapshot` and `sync` serialize the whole state, and block the process meanwhile.
 */
import { concat } from '@ds/internal';
import { type FileSystem, isResourceExhausted, openDirectory } from '@ds/storage';
import { readWholeFile, removeBestEffort } from '@ds/storage/engine';
import { MemoryStore } from '@ds/storage/memory';
import { invariant } from '../core/raft-state.ts';
import { RaftError } from '../errors.ts';
import type { CommittedEntry } from '../log/entry.ts';
import { KeyValueMachine, type KvStateMachineSnapshot } from './kv-state-machine.ts';
import { readSnapshot, type SnapshotRecord, writeSnapshot } from './machine-snapshot.ts';
import { applyPatches, recordChanges } from './object-state.ts';
import { decodeState, encodeState } from './state-json.ts';
import type { ApplyResult } from './state-machine.ts';
import { encodePosition, POSITION_KEY, SPACE, u64Key } from './store-keys.ts';
import type { WriteSet } from './write-set.ts';

export interface ObjectMachineOptions<State> {
  readonly fileSystem: FileSystem;
  /** The caller must hold a lock that covers it. */
  readonly directory: string;
  /** The state before the first entry. The machine owns it. */
  readonly initial: State;
  readonly apply: (state: State, command: Uint8Array, entry: CommittedEntry) => Uint8Array;
}

const FILE_NAME = 'state';
const RECORD_BYTES = 2 ** 20;
const STATE_RECORDS = { gte: Uint8Array.of(SPACE.user), lt: Uint8Array.of(SPACE.session) } as const;

/** @throws {RaftError} `RAFT_CORRUPT` or `RAFT_FORMAT` if the file cannot be read */
export async function openObjectMachine<State extends object>(
  options: ObjectMachineOptions<State>,
): Promise<ObjectMachine<State>> {
  const { fileSystem } = options;
  const directory = await openDirectory(fileSystem, options.directory);
  const store = new MemoryStore();
  const path = `${directory}/${FILE_NAME}`;
  if (fileSystem.list(directory).includes(FILE_NAME)) {
    // After a crash the rename may not be durable yet, and the log is about to rely on it.
    await fileSystem.syncDirectory(directory);
    try {
      for await (const { key, value } of readSnapshot([readWholeFile(fileSystem, path)])) {
        await store.write([{ type: 'put', key, value }]);
      }
    } catch (cause) {
      if (Object(cause).code === 'STORAGE_IO') throw cause;
      const code = Object(cause).code === 'RAFT_FORMAT' ? 'RAFT_FORMAT' : 'RAFT_CORRUPT';
      const text = `${path} is damaged or of another format; remove this member, and add it with an empty directory`;
      throw new RaftError(code, text, { cause, path });
    }
  }
  const machine = new ObjectMachine({ ...options, directory }, store);
  await machine.recover();
  return machine;
}

export class ObjectMachine<State extends object> extends KeyValueMachine {
  /** Change it only through `apply`. */
  state: State;
  readonly #options: ObjectMachineOptions<State>;
  readonly #store: MemoryStore;
  #draft: State | undefined;
  /** The last entry that `state` reflects. */
  #stateIndex = 0;
  /** The last entry that this process has written to the file, or has read from it. */
  #savedIndex: number | undefined;
  /** Settles when the file is not being written. */
  #saving: Promise<unknown> = Promise.resolve();

  constructor(options: ObjectMachineOptions<State>, store: MemoryStore) {
    super({ store, apply: (_, command, entry) => options.apply(this.#draft!, command, entry) });
    this.state = options.initial;
    this.#options = options;
    this.#store = store;
  }

  /** Moves the state out of the store, where the file or a restored snapshot has put it. */
  override async recover(): Promise<void> {
    await super.recover();
    this.#stateIndex = this.appliedIndex;
    this.#savedIndex ??= this.appliedIndex;
    const records = [...this.#store.range(STATE_RECORDS)];
    if (records.length === 0) return;
    this.state = decodeState(concat(...records.map(({ value }) => value))) as State;
    await this.#store.write(records.map(({ key }) => ({ type: 'delete', key })));
  }

  override snapshot(): KvStateMachineSnapshot {
    return this.#snapshot(false);
  }

  override sync(): Promise<number> {
    const saved = this.#saving.then(() => this.#save());
    this.#saving = Promise.allSettled([saved]);
    return saved;
  }

  /** Saves the state, so that the next start need not replay the log. On a full disk, it must. */
  override async close(): Promise<void> {
    await super.close();
    await this.sync().catch((error: unknown) => {
      if (!isResourceExhausted(error)) throw error;
    });
  }

  protected override applyEntry(entry: CommittedEntry, changes: WriteSet): ApplyResult {
    this.#stateIndex = entry.index;
    return super.applyEntry(entry, changes);
  }

  protected override perform(entry: CommittedEntry, changes: WriteSet): Uint8Array {
    const { result, patches } = recordChanges(this.state, (draft) => {
      this.#draft = draft;
      return super.perform(entry, changes);
    });
    applyPatches(this.state, patches);
    return result;
  }

  /** @param hasPosition for the file; a peer gets the position beside the snapshot */
  #snapshot(hasPosition: boolean): KvStateMachineSnapshot {
    const snapshot = super.snapshot();
    const { index, term } = snapshot;
    // The store in memory applies a batch in the same turn in which its commands ran.
    invariant(index === this.#stateIndex || this.isRestoring, 5, 'the state is ahead of its index');
    const json = encodeState(this.state);
    const sessions = [...this.#store.range({ gte: STATE_RECORDS.lt })];
    function* records(): Generator<SnapshotRecord> {
      if (hasPosition) yield { key: POSITION_KEY, value: encodePosition({ index, term }) };
      for (let at = 0; at < json.length; at += RECORD_BYTES) {
        yield { key: u64Key(SPACE.user, at), value: json.subarray(at, at + RECORD_BYTES) };
      }
      yield* sessions;
    }
    return { ...snapshot, chunks: () => writeSnapshot(records()) };
  }

  /** Resolves with the index of the state in the file. */
  async #save(): Promise<number> {
    // Half a restore must not replace the file. The driver syncs again when the restore is complete.
    if (this.isRestoring || this.#stateIndex === this.#savedIndex) return this.#savedIndex!;
    const { fileSystem, directory } = this.#options;
    const draftPath = `${directory}/${FILE_NAME}.new`;
    const file = fileSystem.open(draftPath, { mode: 'write' });
    const snapshot = this.#snapshot(true);
    try {
      let size = 0;
      for (const chunk of snapshot.chunks()) {
        file.write(size, chunk);
        size += chunk.length;
      }
      file.truncate(size);
      await file.datasync();
    } catch (error) {
      // Half a file would keep the disk full.
      if (isResourceExhausted(error)) removeBestEffort(() => fileSystem.remove(draftPath));
      throw error;
    } finally {
      snapshot.release();
      file.close();
    }
    fileSystem.rename(draftPath, `${directory}/${FILE_NAME}`);
    await fileSystem.syncDirectory(directory);
    this.#savedIndex = snapshot.index;
    return snapshot.index;
  }
}
