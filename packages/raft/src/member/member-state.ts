/** Builds the state machine and the query function of a member, for each kind of state. */
import { isPromise, jsonText } from '@ds/internal';
import {
  type FileSystem,
  type Key,
  type KeyValueStore,
  type TypedView,
  typedReader,
  typedTransaction,
} from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { RaftError } from '../errors.ts';
import type { CommittedEntry } from '../log/entry.ts';
import type { StoreLocation } from '../server/replica.ts';
import { type KvStateMachine, openKvStateMachine } from '../state-machine/kv-state-machine.ts';
import { type ObjectMachine, openObjectMachine } from '../state-machine/object-machine.ts';
import { readOnlyState } from '../state-machine/object-state.ts';
import { encodeState } from '../state-machine/state-json.ts';
import { CODECS, type RaftEncoding } from './codec.ts';

/** The options of all kinds of state, without their types. */
export interface StateOptions {
  readonly initial?: object | undefined;
  readonly openStore?:
    | ((location: StoreLocation) => Promise<KeyValueStore | TypedView>)
    | undefined;
  readonly apply: (state: unknown, command: unknown, entry: CommittedEntry) => unknown;
  readonly query?: ((state: unknown, query: unknown) => unknown) | undefined;
  readonly encoding?: RaftEncoding | undefined;
}

export interface MemberState {
  readonly openStore: (location: StoreLocation) => Promise<KeyValueStore | TypedView>;
  readonly openMachine: (store: KeyValueStore, location: StoreLocation) => Promise<KvStateMachine>;
  /** Answers an encoded query from the local state. */
  readonly answer: (machine: KvStateMachine, query: Uint8Array) => Uint8Array;
}

/** @throws {TypeError} unless the options describe exactly one kind of state */
export function memberState(who: string, options: StateOptions): MemberState {
  const { initial, openStore, apply, query, encoding = 'json' } = options;
  if ((initial === undefined) === (openStore === undefined)) {
    throw new TypeError(
      `${who} must have one state: pass either initial, such as { count: 0 }, or openStore, such as openLsmStore`,
    );
  }
  const { encode, decode } = CODECS[encoding];
  const execute = (state: unknown, command: Uint8Array, entry: CommittedEntry): Uint8Array => {
    const result = apply(state, decode(command), entry);
    // The state machine rejects a promise with the remedy.
    return isPromise(result) ? (result as never) : encode('apply: the result', result);
  };
  /** `read` answers, given the machine and the decoded query. */
  const answerWith =
    (read: (machine: KvStateMachine, query: unknown) => unknown): MemberState['answer'] =>
    (machine, encoded) =>
      encode('query: the result', read(machine, decode(encoded)));

  if (openStore === undefined) {
    if (encoding === 'raw') throw new TypeError(`${who}: the encoding 'raw' needs openStore`);
    // Copied, because the members of one process may have been given the same object.
    const copy = JSON.parse(jsonText(`${who}: initial`, initial)) as object;
    return {
      // An object's machine has its own store, so this one stays empty.
      openStore: async () => new MemoryStore(),
      openMachine: (_, location) =>
        openObjectMachine({ ...location, initial: copy, apply: execute }),
      answer: query
        ? answerWith((machine, asked) => query(readOnlyState(objectOf(machine)), asked))
        : // The state may be deeper than a result of `query` may be.
          (machine) => encodeState(objectOf(machine)),
    };
  }
  if (encoding === 'raw') {
    return {
      openStore,
      openMachine: (store) => openKvStateMachine({ store, apply: execute }),
      answer: answerWith((machine, asked) =>
        query ? query(machine, asked) : (machine.get(asked as Uint8Array) ?? new Uint8Array(0)),
      ),
    };
  }
  return {
    openStore,
    openMachine: (store) =>
      openKvStateMachine({
        store,
        apply: (transaction, command, entry) =>
          execute(typedTransaction(transaction), command, entry),
      }),
    answer: answerWith((machine, asked) =>
      query ? query(typedReader(machine), asked) : typedReader(machine).get(asked as Key),
    ),
  };
}

function objectOf(machine: KvStateMachine): object {
  return (machine as ObjectMachine<object>).state;
}

/**
 * The other kind of state would start empty, and replay the old commands or find them compacted.
 * @throws {RaftError} `RAFT_WRONG_IDENTITY` if `directory` holds the other kind
 */
export function checkKindOfState(
  fileSystem: FileSystem,
  directory: string,
  hasStore: boolean,
): void {
  let names: readonly string[];
  try {
    names = fileSystem.list(directory);
  } catch (error) {
    if (Object(error).code === 'STORAGE_NOT_FOUND') return;
    throw error;
  }
  if (!names.includes(hasStore ? 'state' : 'store')) return;
  const [found, given] = hasStore ? ['initial', 'openStore'] : ['openStore', 'initial'];
  const text = `${directory} was created with the option ${found}, but is opened with ${given}; pass ${found}, or copy the data into a new group`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text, { path: directory });
}
