/** One demo node: its process, addresses and last observed state. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { NodeProcess } from './node-process.ts';
import type { NodeState, NodeStatus } from './state.ts';
import { SyncCount } from './sync-count.ts';

/**
 * Compact the log often, so that even a 30-second demo sends snapshots to new and lagging nodes.
 */
const SNAPSHOT_ENTRIES = 400;
/** One poll can time out on a busy machine. */
const SILENT_AFTER_POLLS = 2;

export interface Member {
  readonly id: string;
  readonly httpUrl: string;
  /** Where other nodes connect. */
  readonly peerUrl: string;
  readonly directory: string;
  readonly process: NodeProcess;
  readonly syncs: SyncCount | undefined;
  /** What the demo has done to the process. `stateOf` adds what it observes. */
  state: Exclude<NodeState, 'silent'>;
  status: NodeStatus | undefined;
  /** The polls in a row that the process has not answered. */
  missedPolls: number;
  /** Aborts when the process falls silent, and is replaced when it answers again. */
  answering: AbortController;
  /** The commit index to reach before the node counts as caught up after a restart. */
  catchUp: { readonly to: number; readonly from: number; readonly sinceMs: number } | undefined;
  /** Serializes commands for this node. */
  commandQueue: Promise<unknown>;
}

export interface MemberAddress {
  readonly id: string;
  readonly httpPort: number;
  readonly peerPort: number;
}

export interface MemberOptions {
  /** The parent of the nodes' data directories. */
  readonly directory: string;
  /** The server's entry point, `dist/server.js`. */
  readonly serverFile: string;
  readonly keyFile: string;
  /** Counts the node's fsync and fdatasync calls with strace. @default false */
  readonly countSyncs?: boolean;
  /** Called when a running node exits unexpectedly. */
  readonly onExit: (member: Member, how: string) => void;
}

/**
 * Creates a node without starting it. With `join` it waits to be added; otherwise it bootstraps a
 * cluster with `others`.
 */
export function createMember(
  { id, httpPort, peerPort }: MemberAddress,
  others: readonly Pick<Member, 'id' | 'peerUrl'>[],
  join: boolean,
  options: MemberOptions,
): Member {
  const directory = makeDirectory(options.directory, id);
  const listen = `127.0.0.1:${peerPort}`;
  const args = [
    options.serverFile,
    ...['--id', id, '--data', directory, '--http', `127.0.0.1:${httpPort}`, '--listen', listen],
    ...others.flatMap((other) => ['--peer', `${other.id}=${other.peerUrl}`]),
    ...['--cluster', 'demo', '--key-file', options.keyFile, '--supervised'],
    ...['--snapshot-entries', String(SNAPSHOT_ENTRIES), ...(join ? ['--join'] : [])],
  ];
  const syncs = options.countSyncs ? new SyncCount(options.directory, id) : undefined;
  const member: Member = {
    id,
    httpUrl: `http://127.0.0.1:${httpPort}`,
    peerUrl: `ws://${listen}`,
    directory,
    process: new NodeProcess({
      args,
      firstArgs: join ? [] : ['--bootstrap'],
      command: process.execPath,
      ...(syncs === undefined ? {} : { wrap: (argv) => syncs.wrap(argv) }),
      onUnexpectedExit: (how) => options.onExit(member, how),
    }),
    syncs,
    state: 'starting',
    status: undefined,
    missedPolls: 0,
    answering: new AbortController(),
    catchUp: undefined,
    commandQueue: Promise.resolve(),
  };
  return member;
}

export function stateOf({ state, answering }: Member): NodeState {
  const isUp = state === 'running' || state === 'cut off';
  return isUp && answering.signal.aborted ? 'silent' : state;
}

/** Records whether the node has answered a poll. Returns whether that began or ended its silence. */
export function recordPoll(member: Member, hasAnswered: boolean): boolean {
  member.missedPolls = hasAnswered ? 0 : member.missedPolls + 1;
  const isSilent = member.missedPolls >= SILENT_AFTER_POLLS;
  if (isSilent === member.answering.signal.aborted) return false;
  if (isSilent) member.answering.abort();
  else member.answering = new AbortController();
  return true;
}

function makeDirectory(parent: string, id: string): string {
  const directory = join(parent, id);
  mkdirSync(directory, { recursive: true });
  return directory;
}
