/** Validation of the options of a single-leader store, and their defaults. */
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  integer,
  object,
  oneOf,
  positive,
  required,
  word,
} from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import type { NodeId, Transport } from '@ds/transport';
import type { SingleLeaderOptions } from './api.ts';
import { Quorums } from './quorums.ts';

export interface Settings
  extends Required<Omit<SingleLeaderOptions, 'leader' | 'mode' | 'writeQuorum'>> {
  readonly self: NodeId;
  readonly leader: NodeId | undefined;
  readonly quorums: Quorums;
  /** The interval of heartbeats and of retried background work. */
  readonly tickMs: number;
  /** A peer that is silent for this long is taken to be unreachable. */
  readonly silenceMs: number;
}

export const MAX_VOTERS = 15;

const NODE = word(256);
const FIELDS: Fields<SingleLeaderOptions> = {
  cluster: required(word(128)),
  transport: required(object<Transport>('a Transport', 'channel', 'onPeer')),
  store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write')),
  replicas: required(arrayOf(NODE)),
  mode: oneOf('semi-synchronous', 'synchronous', 'asynchronous'),
  writeQuorum: integer(1, MAX_VOTERS),
  leader: NODE,
  maxLogBytes: integer(1),
  timeoutMs: positive,
  name: word(48),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};

export function settingsOf(options: SingleLeaderOptions): Settings {
  checkOptions('openSingleLeader', options, FIELDS);
  const { cluster, transport, store, leader, writeQuorum } = options;
  const { mode = 'semi-synchronous', timeoutMs = 5000, random = Math.random } = options;
  if (writeQuorum !== undefined && mode !== 'semi-synchronous') {
    throw new RangeError(`writeQuorum requires the mode 'semi-synchronous', got '${mode}'`);
  }
  const replicas = checkVoters('replicas', options.replicas, writeQuorum);
  if (leader !== undefined && !replicas.includes(leader)) {
    throw new RangeError(`leader must be one of the replicas [${replicas}], got '${leader}'`);
  }
  return {
    cluster,
    transport,
    store,
    replicas,
    leader,
    timeoutMs,
    random,
    self: transport.self,
    quorums: new Quorums(mode, writeQuorum),
    maxLogBytes: options.maxLogBytes ?? 64 * 2 ** 20,
    name: options.name ?? 'ds.single-leader',
    clock: options.clock ?? systemClock,
    tickMs: Math.min(200, timeoutMs / 8),
    silenceMs: Math.min(1000, timeoutMs / 2),
  };
}

/** Returns a sorted copy. */
export function checkVoters(what: string, nodes: readonly NodeId[], least = 1): NodeId[] {
  argument(what, nodes, arrayOf(NODE));
  if (nodes.length < least || nodes.length > MAX_VOTERS || new Set(nodes).size < nodes.length) {
    throw new RangeError(
      `${what} must be ${least} to ${MAX_VOTERS} distinct nodes, got [${nodes}]`,
    );
  }
  return [...nodes].sort();
}
