/** The public interface of a typed member: its options and its handle. */
import type {
  BasicFileSystem,
  Key,
  KeyValueStore,
  Reader,
  Transaction,
  TypedReader,
  TypedTransaction,
  TypedView,
} from '@ds/storage';
import type { NodeId } from '@ds/transport';
import type { CallOptions } from '../clients/client.ts';
import type { CommittedEntry } from '../log/entry.ts';
import type {
  CloseOptions,
  LocalRaftNode,
  RaftNodeOptions,
  RaftStatus,
  ReadOptions,
} from '../node/node.ts';
import type { StoreLocation } from '../server/replica.ts';
import type { KvStateMachine } from '../state-machine/kv-state-machine.ts';

/** The options of {@link openRaftMember} beside its state: those of a node, and where its data is. */
export interface RaftMemberOptions
  extends Omit<
    RaftNodeOptions,
    'self' | 'clusterId' | 'log' | 'machine' | 'foundAlone' | 'channelName'
  > {
  /** This member's data directory, created if absent. The log is in its subdirectory `log`. */
  readonly directory: string;
  /** Any `FileSystem`, such as a simulated disk. @default the platform's own */
  readonly fileSystem?: BasicFileSystem | undefined;
  /** This member's id. @default transport.self */
  readonly self?: NodeId | undefined;
  /** The group's name, which its files record. Must be equal on all members. @default name */
  readonly clusterId?: string | undefined;
  /** Size of one file of the log, from 4 KiB to 1 GiB. @default 8 MiB */
  readonly segmentBytes?: number | undefined;
}

/** A state that is one object in memory. The member writes and sends its snapshots. */
export interface ObjectStateOptions<State, Command, Result, Query, Answer> {
  /** The state before the first command: an object or array of JSON data, equal on all members. */
  readonly initial: State;
  /**
   * Executes one command by changing `state` in place, and returns its result. It must be synchronous
   * and deterministic, so put times and random numbers into the command. If it throws, or stores what
   * JSON cannot hold, its changes are undone and `propose` rejects with `RAFT_REFUSED`. The state's
   * objects inherit nothing, so any name is a safe key; use `in` instead of `hasOwnProperty`.
   */
  readonly apply: (state: State, command: Command, entry: CommittedEntry) => Result;
  /** Answers a query synchronously, without changing `state`. @default returns the whole state */
  readonly query?: ((state: Readonly<State>, query: Query) => Answer) | undefined;
}

/** A state of keys and JSON values in a storage engine, which may be larger than memory. */
export interface StoreStateOptions<Value, Command, Result, Query, Answer> {
  /** Opens the engine in the subdirectory `store`, such as `openLsmStore`. */
  readonly openStore: (location: StoreLocation) => Promise<KeyValueStore | TypedView>;
  /** As for an object, with a transaction of the store. */
  readonly apply: (
    store: TypedTransaction<Value>,
    command: Command,
    entry: CommittedEntry,
  ) => Result;
  /** Answers a query synchronously. @default the query is a key, and the answer is its value */
  readonly query?: ((store: TypedReader<Value>, query: Query) => Answer) | undefined;
  /** Commands, queries and results are JSON data or `undefined`. @default 'json' */
  readonly encoding?: 'json' | undefined;
}

/** A store for an `apply` that works on bytes, such as `applyJournal` of `@ds/journal/machine`. */
export interface RawStateOptions {
  /** Opens the engine in the subdirectory `store`, such as `openLsmStore`. */
  readonly openStore: (location: StoreLocation) => Promise<KeyValueStore | TypedView>;
  /** As in `openKvStateMachine`. */
  readonly apply: (store: Transaction, command: Uint8Array, entry: CommittedEntry) => Uint8Array;
  /** Answers a query synchronously. @default the value of the key `query`, or no bytes */
  readonly query?: ((store: Reader, query: Uint8Array) => Uint8Array) | undefined;
  /** Keys, values, commands, queries and results are `Uint8Array`s. */
  readonly encoding: 'raw';
}

/** The calls that a member and a client share. They wait for a majority, so pass a signal. */
export interface RaftCalls<Command = unknown, Result = unknown, Query = unknown, Answer = unknown> {
  /**
   * Applies `command` exactly once, also if the leader fails meanwhile, and resolves with its result.
   * @throws {RaftError} `RAFT_REFUSED` if `apply` threw; `RAFT_FAILED` if the group's only member
   *   has failed, and the command may have been applied; otherwise as `RaftClient.propose`
   */
  readonly propose: (command: Command, options?: CallOptions) => Promise<Result>;
  /** Resolves with the answer of `query` for a state that has every command acknowledged so far. */
  readonly query: (query: Query, options?: ReadOptions) => Promise<Answer>;
}

/** One member of a Raft group. Its functions may be passed on without the object. */
export interface RaftMember<Command = unknown, Result = unknown, Query = Key, Answer = unknown>
  extends RaftCalls<Command, Result, Query, Answer>,
    Pick<LocalRaftNode, 'self' | 'readIndex' | 'takeSnapshot'>,
    AsyncDisposable {
  /** The node, for changes of the membership and of the leader. */
  readonly node: LocalRaftNode;
  /** The state machine. Its `onApplied` tells when the local state may have changed. */
  readonly machine: KvStateMachine;
  /** Returns the role, the leader, the log's indexes, the membership and the open alerts. */
  status(): RaftStatus;
  /** Hands over leadership and closes everything but the transport. Idempotent. */
  close(options?: CloseOptions): Promise<void>;
}
