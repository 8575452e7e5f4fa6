/** What the enumeration needs to know of a way to run Raft. Each file of this folder describes one. */
import type { RaftStatus } from '@ds/raft';
import type { NodeEnvironment } from '@ds/sim';

/** The Raft group that holds the writes. A program may run others beside it. */
export const DATA = 'data';

/** Four times the default, as in the compose tutorial, because most of a history is idle time. */
export const HEARTBEAT_INTERVAL_MS = 200;
/** Every start reads the whole of a preallocated segment. */
export const SEGMENT_BYTES = 65_536;

export interface StartOptions {
  /** The founders, who are not always all hosts. */
  readonly founders: readonly string[];
  /** Spread into the options. It is empty without `--init`, so that the default decides. */
  readonly init: { readonly bootstrap?: boolean };
  onProblem(problem: string, group: string): void;
}

/** The program that runs on one host. Its state is a list of numbers. */
export interface Program {
  status(group: string): RaftStatus;
  write(id: number): Promise<unknown>;
  /** A linearizable read of all writes. */
  read(): Promise<readonly number[]>;
  backup?(): AsyncIterable<Uint8Array>;
  /** Called on the leader. A ring has no such call, and adds a node when it starts. */
  add?(id: string): Promise<unknown>;
  /** Called on the leader. */
  remove?(id: string): Promise<unknown>;
  close(): Promise<void>;
}

export interface Entrance {
  /** The Raft groups of the program, each before those that depend on it. */
  readonly groups: readonly string[];
  /** Whether its members are fixed, so that a lost disk takes a copy into a new store. */
  readonly hasFixedMembers?: boolean;
  start(host: NodeEnvironment, options: StartOptions): Promise<Program>;
  /** Runs `forceNewCluster` on a stopped host. */
  force(host: NodeEnvironment, group: string): Promise<unknown>;
  /** Restores on an empty host. */
  restore?(
    host: NodeEnvironment,
    backup: readonly Uint8Array[],
    members: readonly string[],
  ): Promise<unknown>;
}

/** The option `members` of Raft, which is empty on a node that joins. */
export function membersOf(self: string, founders: readonly string[]): readonly string[] {
  return founders.includes(self) ? founders : [];
}
