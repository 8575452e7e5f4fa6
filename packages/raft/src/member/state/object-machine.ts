/**
 * Holds a member's state as one JSON object in memory; see state-holder.ts.
 *
 * The sessions and the lineage are in memory too, so applying an entry writes nothing. `snapshot` encodes
 * all three in the format of the key-value state machine, with the object's JSON text as the user's
 * records. `sync` writes such a snapshot to one file and renames it into place, so that the log can be
 * compacted. A restart reads the file, and the log supplies the rest.
 *
 * Invariant: the object, the sessions and the lineage have applied the same entries, whenever other code runs.
 * Cost: `snapshot` and `sync` serialize the whole state, and block the process meanwhile.
 */
import { argument, callable, concat, crc32, pooledText } from '@ds/internal';
import type { Entry, FileSystem, Reader } from '@ds/storage';
import {
  compareBytes,
  isResourceExhausted,
  openDirectory,
  readWholeFile,
  removeBestEffort,
} from '@ds/storage/internal';
import { MemoryStore } from '@ds/storage/memory';
import type { Unsubscribe } from '@ds/transport';
import { Listeners } from '@ds/transport/internal';
import { hashPatches, type Outcomes, watchNames } from '../../apply/index.ts';
import { RaftError } from '../../errors.ts';
import type { ApplyResult } from '../../interfaces/state-machine.ts';
import type { CommittedEntry, SessionTag } from '../../log/entry.ts';
import type { LogPosition } from '../../log/raft-log.ts';
import {
  type Attempt,
  applyOnce,
  callApply,
  copied,
  refused,
} from '../../state-machine/apply-entry.ts';
import { resolveMoves } from '../../state-machine/draft/moves.ts';
import { type Effect, isDeletingEffect } from '../../state-machine/effect.ts';
import {
  DEFAULT_RECORD_LIMITS,
  type KvStateMachineSnapshot,
} from '../../state-machine/kv-state-machine.ts';
import { Lineage } from '../../state-machine/lineage.ts';
import { loadSessions } from '../../state-machine/load-sessions.ts';
import {
  readSnapshot,
  type SnapshotRecord,
  writeSnapshot,
} from '../../state-machine/machine-snapshot.ts';
import { applyPatches, recordApplied } from '../../state-machine/object-state.ts';
import {
  DEFAULT_SESSION_LIMITS,
  type SessionRecords,
  SessionTable,
} from '../../state-machine/sessions.ts';
import { decodePatches, decodeState, encodeState } from '../../state-machine/state-json.ts';
import {
  decodePosition,
  encodePosition,
  POSITION_KEY,
  SPACE,
  u64Key,
} from '../../state-machine/store-keys.ts';
import { WriteSet } from '../../state-machine/write-set.ts';
import type { EncodedChanges } from './change-feed.ts';
import { MemberMachine } from './member-machine.ts';
import type { BatchState, CommandRun, EntryRules, StateHolder } from './state-holder.ts';

export interface ObjectMachineOptions<State> {
  readonly fileSystem: FileSystem;
  /** The caller must hold a lock that covers it. */
  readonly directory: string;
  /** The state before the first entry. The machine owns it. */
  readonly initial: State;
  readonly apply:
    | ((state: State, command: Uint8Array, entry: CommittedEntry) => Uint8Array)
    | undefined;
  readonly outcomes: Outcomes;
}

const FILE_NAME = 'state';
/** The index of a file that does not have this state. */
const UNSAVED = -1;
const RECORD_BYTES = 2 ** 20;
const STATE_RECORDS = { gte: Uint8Array.of(SPACE.user), lt: Uint8Array.of(SPACE.session) } as const;
/** An object has no keys that `get` or `range` could read. */
const NO_KEYS: Reader = { get: () => undefined, range: () => [] };
/** The changes of the sessions need no record, because a snapshot encodes the whole table. */
const UNRECORDED: SessionRecords = {
  putSession() {},
  deleteSession() {},
  putAnswer() {},
  deleteAnswer() {},
};

type Chunks = Parameters<typeof readSnapshot>[0];

/** @throws {RaftError} `RAFT_CORRUPT` or `RAFT_FORMAT` if the file cannot be read */
export async function openObjectMachine<State extends object>(
  options: ObjectMachineOptions<State>,
): Promise<MemberMachine> {
  const { fileSystem, outcomes } = options;
  const directory = await openDirectory(fileSystem, options.directory);
  const hasFile = fileSystem.list(directory).includes(FILE_NAME);
  const saved = hasFile ? await readFile(fileSystem, directory) : undefined;
  const machine = await MemberMachine.open(
    { outcomes, hasApply: options.apply !== undefined, hasEffects: true },
    async (rules) => new ObjectMachine({ ...options, directory }, rules, saved),
  );
  // From now on, a changed `initial` has no effect on this directory, not even after a crash.
  if (!hasFile) await machine.syncIfPossible();
  return machine;
}

async function readFile(fileSystem: FileSystem, directory: string): Promise<Reader> {
  const path = `${directory}/${FILE_NAME}`;
  // After a crash the rename may not be durable yet, and the log is about to rely on it.
  await fileSystem.syncDirectory(directory);
  try {
    return await readRecords([readWholeFile(fileSystem, path)]);
  } catch (cause) {
    if (Object(cause).code === 'STORAGE_IO') throw cause;
    const code = Object(cause).code === 'RAFT_FORMAT' ? 'RAFT_FORMAT' : 'RAFT_CORRUPT';
    const text = `${path} is damaged or of another format; remove this member, and add it with an empty directory`;
    throw new RaftError(code, text, { cause, path });
  }
}

async function readRecords(chunks: Chunks): Promise<Reader> {
  const records = new MemoryStore();
  for await (const batch of readSnapshot(chunks)) {
    await records.write(batch.map(({ key, value }) => ({ type: 'put', key, value })));
  }
  return records;
}

export class ObjectMachine<State extends object> implements StateHolder, BatchState {
  readonly kind = 'object';
  /** Change it only through `apply`. */
  state: State;
  lineage!: Lineage;
  appliedIndex = 0;
  appliedTerm = 0;
  isRestoring = false;
  readonly #sessions = new SessionTable(DEFAULT_SESSION_LIMITS);
  readonly #options: ObjectMachineOptions<State>;
  readonly #rules: EntryRules;
  readonly #listeners = new Listeners<[]>();
  /** The last entry that this process has written to the file, or has read from it. */
  #savedIndex: number;
  /** The bytes of the commands and effects that this process has applied. */
  #loggedBytes = 0;
  #loggedWhenMeasured = 0;
  #measuredBytes = 0;
  /** Settles when the file is not being written. */
  #saving: Promise<unknown> = Promise.resolve();

  /** @param saved the records of the file, if there is one */
  constructor(options: ObjectMachineOptions<State>, rules: EntryRules, saved: Reader | undefined) {
    this.state = options.initial;
    this.#options = options;
    this.#rules = rules;
    const position = decodePosition(saved?.get(POSITION_KEY));
    this.#load(saved ?? NO_KEYS, typeof position === 'object' ? position : { index: 0, term: 0 });
    this.#savedIndex = saved ? this.appliedIndex : UNSAVED;
  }

  #load(records: Reader, { index, term }: LogPosition): void {
    const json = concat(...Array.from(records.range(STATE_RECORDS), ({ value }) => value));
    if (json.length > 0) this.state = decodeState(json) as State;
    this.#measuredBytes = json.length;
    this.#sessions.load(loadSessions(records));
    this.lineage = new Lineage(records, index, index === 0 ? this.digest() : 0);
    this.appliedIndex = index;
    this.appliedTerm = term;
  }

  // --- Applying entries ------------------------------------------------------------------------

  async apply(entries: readonly CommittedEntry[], areOwn = false): Promise<readonly ApplyResult[]> {
    const perform = (entry: CommittedEntry) => this.#rules.applyEntry(entry, this);
    const results: ApplyResult[] = [];
    for (const entry of entries) {
      const result = applyOnce(areOwn ? entry : copied(entry), this.#sessions, UNRECORDED, perform);
      if (result === undefined) break;
      results.push(result);
      this.appliedIndex = entry.index;
      this.appliedTerm = entry.term;
    }
    this.#rules.finishBatch(this.appliedIndex);
    this.#listeners.emit();
    return results;
  }

  applyEffect({ changes: [json], isInitial }: Effect): Attempt<EncodedChanges | 'misfit'> {
    if (json === undefined) return { ok: true, result: [] };
    this.#loggedBytes += json.length;
    try {
      if (isInitial) {
        this.state = decodeState(json) as State;
        return { ok: true, result: [json] };
      }
      const resolved = resolveMoves(this.state, json);
      applyPatches(this.state, decodePatches(resolved));
      return { ok: true, result: [resolved] };
    } catch (error) {
      // A whole state fails alike on every member. Patches fail where the state differs from the leader's.
      return isInitial ? refused(error) : { ok: true, result: 'misfit' };
    }
  }

  runCommand(entry: CommittedEntry, needsChanges: boolean): Attempt<CommandRun> {
    const { maxValueBytes } = DEFAULT_RECORD_LIMITS;
    try {
      const { result, patches } = recordApplied(
        this.state,
        (draft) => callApply(this.#options.apply!, draft, entry, maxValueBytes),
        watchNames(entry.command),
      );
      this.#loggedBytes += entry.command.length;
      const run: CommandRun = {
        result,
        hash: hashPatches(this.state, patches),
        changes: needsChanges && patches.length > 0 ? [pooledText(JSON.stringify(patches))] : [],
        keep: () => applyPatches(this.state, patches),
        discard() {},
      };
      return { ok: true, result: run };
    } catch (error) {
      return refused(error);
    }
  }

  async prepareDigest(): Promise<void> {}

  digest(): number {
    return crc32(encodeState(this.state)) >>> 0;
  }

  // --- Reading ---------------------------------------------------------------------------------

  get sessions(): number {
    return this.#sessions.size;
  }

  isAnswered(tag: SessionTag): boolean {
    return this.#sessions.wouldAnswer(tag);
  }

  isDeletion(command: Uint8Array): boolean {
    return isDeletingEffect(command);
  }

  onApplied(listener: () => void): Unsubscribe {
    return this.#listeners.add(argument('onApplied: the listener', listener, callable));
  }

  readonly get: Reader['get'] = NO_KEYS.get;
  readonly range: Reader['range'] = NO_KEYS.range;

  /**
   * Whether the state's JSON is known to exceed `maxBytes`. Measuring costs as much as a snapshot, so
   * between snapshots it is done only each time that the logged bytes have doubled.
   */
  hasOutgrown(maxBytes: number): boolean {
    if (this.#loggedBytes > Math.max(1.25 * maxBytes, 2 * this.#loggedWhenMeasured)) this.#encode();
    return this.#measuredBytes > maxBytes;
  }

  #encode(): Uint8Array {
    const json = encodeState(this.state);
    this.#measuredBytes = json.length;
    this.#loggedWhenMeasured = this.#loggedBytes;
    return json;
  }

  // --- Snapshots and the file ------------------------------------------------------------------

  snapshot(): KvStateMachineSnapshot {
    const records = this.#records();
    const { appliedIndex: index, appliedTerm: term } = this;
    return { index, term, ...NO_KEYS, chunks: () => writeSnapshot(records), release() {} };
  }

  /** The object, the sessions and the lineage, in the order of their keys. */
  #records(): SnapshotRecord[] {
    const json = this.#encode();
    const parts: SnapshotRecord[] = [];
    for (let at = 0; at < json.length; at += RECORD_BYTES) {
      parts.push({ key: u64Key(SPACE.user, at), value: json.subarray(at, at + RECORD_BYTES) });
    }

    const others = new WriteSet(NO_KEYS, DEFAULT_RECORD_LIMITS);
    this.#sessions.writeTo(others);
    if (this.appliedIndex > 0) this.lineage.writeWhole(this.appliedIndex, others);
    const puts = others.operations() as Entry[];
    return parts.concat(puts.sort((a, b) => compareBytes(a.key, b.key)));
  }

  async restore(position: LogPosition, chunks: Chunks): Promise<void> {
    this.isRestoring = true;
    this.#load(await readRecords(chunks), position);
    // A repair replaces the state, perhaps by another of the same index.
    this.#savedIndex = UNSAVED;
    this.isRestoring = false;
    this.#listeners.emit();
  }

  sync(): Promise<number> {
    const saved = this.#saving.then(() => this.#save());
    this.#saving = Promise.allSettled([saved]);
    return saved;
  }

  /** It holds no resource between two saves. */
  async close(): Promise<void> {}

  /** Resolves with the index of the state in the file. */
  async #save(): Promise<number> {
    // A state that is being replaced is not worth saving. The driver syncs again when the restore is complete.
    if (this.isRestoring || this.appliedIndex === this.#savedIndex) {
      return Math.max(0, this.#savedIndex);
    }
    const { fileSystem, directory } = this.#options;
    const draftPath = `${directory}/${FILE_NAME}.new`;
    const file = fileSystem.open(draftPath, { mode: 'write' });
    const { appliedIndex: index, appliedTerm: term } = this;
    const position = encodePosition({ index, term }, this.lineage.isExecuting);
    try {
      const records = [{ key: POSITION_KEY, value: position }, ...this.#records()];
      let size = 0;
      for (const chunk of writeSnapshot(records)) {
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
      file.close();
    }
    fileSystem.rename(draftPath, `${directory}/${FILE_NAME}`);
    await fileSystem.syncDirectory(directory);
    this.#savedIndex = index;
    return index;
  }
}
