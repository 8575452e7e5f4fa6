/** What differs between the kinds of state: the state machine, queries, and the leader's tip. */
import { isPromise, jsonText, pooledText } from '@ds/internal';
import {
  type FileSystem,
  type Key,
  type KeyValueStore,
  type Transaction,
  type TypedView,
  typedReader,
  typedTransaction,
} from '@ds/storage';
import { openDirectory } from '@ds/storage/internal';
import { MemoryStore } from '@ds/storage/memory';
import { type Outcomes, openOutcomes } from '../../apply/index.ts';
import { RaftError } from '../../errors.ts';
import type { CommittedEntry } from '../../log/entry.ts';
import { namesIn } from '../../node/markers.ts';
import type { StoreLocation } from '../../server/replica.ts';
import { readOnlyState } from '../../state-machine/object-state.ts';
import { encodeState } from '../../state-machine/state-json.ts';
import { CODECS, type RaftEncoding } from '../codec.ts';
import { objectChanges, type StateChange, storeChanges } from './changes.ts';
import type { MemberMachine } from './member-machine.ts';
import { openObjectMachine } from './object-machine.ts';
import { openStoreMachine } from './store-machine.ts';
import { ObjectTip, type Run, StoreTip, type Tip } from './tip.ts';

/** The options of all kinds of state, without their types. */
export interface StateOptions {
  readonly initial?: object | undefined;
  readonly openStore?:
    | ((location: StoreLocation) => Promise<KeyValueStore | TypedView>)
    | undefined;
  readonly apply?:
    | ((state: unknown, command: unknown, entry: CommittedEntry) => unknown)
    | undefined;
  readonly execute?:
    | ((state: unknown, command: unknown, entry?: CommittedEntry) => unknown)
    | undefined;
  readonly query?: ((state: unknown, query: unknown) => unknown) | undefined;
  readonly encoding?: RaftEncoding | undefined;
  /** No option of the user: decodes the commands of `execute`, if not all have the `encoding`. */
  readonly decodeCommand?: ((command: Uint8Array) => unknown) | undefined;
  readonly acceptNewOutcomes?: boolean | undefined;
  readonly applyVersion?: string | undefined;
}

export interface MemberState {
  readonly apply: StateOptions['apply'];
  readonly hasExecute: boolean;
  /** False if commands are any bytes, so that none is an effect. */
  readonly hasEffects: boolean;
  readonly acceptsNewOutcomes: boolean;
  /** The JSON text of an object's `initial`. */
  readonly initial: Uint8Array | undefined;
  /** The whole of an object, as `initial` is encoded. */
  readonly encode?: (machine: MemberMachine) => Uint8Array;
  readonly openStore: (location: StoreLocation) => Promise<KeyValueStore | TypedView>;
  readonly openMachine: (store: KeyValueStore, location: StoreLocation) => Promise<MemberMachine>;
  /** Answers an encoded query from the local state. */
  readonly answer: (machine: MemberMachine, query: Uint8Array) => Uint8Array;
  readonly tip: (machine: MemberMachine) => Tip;
  /** Decodes what an entry has changed. */
  readonly changesOf: (changes: readonly Uint8Array[]) => StateChange[];
}

/** @throws {TypeError} unless the options describe exactly one kind of state */
export function memberState(who: string, options: StateOptions): MemberState {
  const { initial, openStore, apply, execute, query, encoding = 'json' } = options;
  const hasEffects = encoding === 'json';
  if (apply === undefined && execute === undefined) {
    throw new TypeError(`${who}: ${hasEffects ? 'execute' : 'apply'} is required`);
  }
  if ((initial === undefined) === (openStore === undefined)) {
    throw new TypeError(
      `${who} must have one state: pass either initial, such as { count: 0 }, or openStore, such as openLsmStore`,
    );
  }
  if (!hasEffects && (openStore === undefined || execute !== undefined)) {
    throw new TypeError(
      `${who}: the encoding '${encoding}' needs openStore and apply, and has no execute`,
    );
  }
  const { encode, decode } = CODECS[encoding];
  const { decodeCommand = decode } = options;
  const runApply = (state: unknown, command: Uint8Array, entry: CommittedEntry): Uint8Array => {
    const result = apply!(state, decode(command), entry);
    // The state machine rejects a promise with the remedy.
    return isPromise(result) ? (result as never) : encode('apply: the result', result);
  };
  /**
   * A ring has only `apply`, and logs commands. If a later release moves the ring to effects and is
   * rolled back, that function must produce them.
   */
  const runCommand: NonNullable<StateOptions['execute']> = execute ?? (apply as never);
  /** A former `apply` keeps its entry. A third parameter with a default, such as the time, does not count. */
  const takesEntry = runCommand === apply || runCommand.length > 2;
  const run: Run = (state, entry) => {
    const command = decodeCommand(entry.command);
    const result = takesEntry ? runCommand(state, command, entry) : runCommand(state, command);
    if (!isPromise(result)) return encode('execute: the result', result);
    // The command is refused below; an unhandled rejection would also terminate the process.
    result.catch(() => {});
    throw new TypeError(
      'execute must be synchronous, got a promise: remove async and await from it',
    );
  };
  /** `read` answers, given the machine and the decoded query. */
  const answerWith =
    (read: (machine: MemberMachine, query: unknown) => unknown): MemberState['answer'] =>
    (machine, encoded) =>
      encode('query: the result', read(machine, decode(encoded)));
  const acceptsNewOutcomes = options.acceptNewOutcomes === true;
  const withOutcomes = async (
    { fileSystem, directory }: StoreLocation,
    open: (outcomes: Outcomes) => Promise<MemberMachine>,
  ): Promise<MemberMachine> => {
    const path = await openDirectory(fileSystem, directory);
    const outcomes = openOutcomes(fileSystem, path, options);
    return open(outcomes).catch((error: unknown) => {
      outcomes.close();
      throw error;
    });
  };
  const common = {
    apply,
    hasExecute: execute !== undefined,
    hasEffects,
    acceptsNewOutcomes,
  };

  if (openStore === undefined) {
    const text = jsonText(`${who}: initial`, initial);
    return {
      ...common,
      initial: pooledText(text),
      encode: (machine) => encodeState(objectOf(machine)),
      // An object's machine has its own store, so this one stays empty.
      openStore: async () => new MemoryStore(),
      // It gets a copy, because the members of one process may have been given the same object.
      openMachine: (_, location) =>
        withOutcomes(location, (outcomes) =>
          openObjectMachine({
            ...location,
            outcomes,
            initial: JSON.parse(text),
            apply: apply && runApply,
          }),
        ),
      answer: query
        ? answerWith((machine, asked) => query(readOnlyState(objectOf(machine)), asked))
        : // The state may be deeper than a result of `query` may be.
          (machine) => encodeState(objectOf(machine)),
      tip: (machine) => new ObjectTip(objectOf(machine), run, runCommand === apply),
      changesOf: objectChanges,
    };
  }
  const typed = (
    transaction: Transaction,
    command: Uint8Array,
    entry: CommittedEntry,
  ): Uint8Array => runApply(typedTransaction(transaction), command, entry);
  const readTyped = (machine: MemberMachine, asked: unknown): unknown =>
    query ? query(typedReader(machine), asked) : typedReader(machine).get(asked as Key);
  const readBytes = (machine: MemberMachine, asked: unknown): unknown =>
    query ? query(machine, asked) : (machine.get(asked as Uint8Array) ?? new Uint8Array(0));
  return {
    ...common,
    initial: undefined,
    openStore,
    openMachine: (store, location) =>
      withOutcomes(location, (outcomes) =>
        openStoreMachine({
          store,
          outcomes,
          hasEffects,
          apply: apply && (hasEffects ? typed : runApply),
        }),
      ),
    answer: answerWith(hasEffects ? readTyped : readBytes),
    tip: (machine) => new StoreTip(machine, run),
    changesOf: (changes) => storeChanges(changes, hasEffects),
  };
}

function objectOf(machine: MemberMachine): object {
  return machine.state!;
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
  if (!namesIn(fileSystem, directory).includes(hasStore ? 'state' : 'store')) return;
  const [found, given] = hasStore ? ['initial', 'openStore'] : ['openStore', 'initial'];
  const text = `${directory} was created with the option ${found}, but is opened with ${given}; pass ${found}, or copy the data into a new group`;
  throw new RaftError('RAFT_WRONG_IDENTITY', text, { path: directory });
}
