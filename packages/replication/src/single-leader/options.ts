/** Validation of the options of a single-leader store, and their defaults. */

import type { Clock } from '@ds/clock';
import {
  argument,
  arrayOf,
  type Fields,
  integer,
  oneOf,
  required,
  withDefaults,
  word,
} from '@ds/internal';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { FOUNDING_FIELDS, type FoundingOptions } from '../recovery/founding.ts';
import { checkReplicaOptions, REPLICA_FIELDS } from '../replica-options.ts';
import type { SingleLeaderOptions } from './api.ts';
import { Quorums } from './quorums.ts';

export interface Settings
  extends Required<
      Omit<SingleLeaderOptions, 'leader' | 'mode' | 'writeQuorum' | keyof FoundingOptions>
    >,
    FoundingOptions {
  readonly clock: Clock;
  readonly random: () => number;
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
  ...REPLICA_FIELDS,
  ...FOUNDING_FIELDS,
  replicas: required(arrayOf(NODE)),
  mode: oneOf('semi-synchronous', 'synchronous', 'asynchronous'),
  writeQuorum: integer(1, MAX_VOTERS),
  leader: NODE,
  maxLogBytes: integer(1),
  name: word(48),
};

export function settingsOf(options: WithTypedView<SingleLeaderOptions>): Settings {
  const checked = checkReplicaOptions('openSingleLeader', options, FIELDS);
  const given = withDefaults(checked, {
    mode: 'semi-synchronous',
    maxLogBytes: 64 * 2 ** 20,
    timeoutMs: 5000,
    name: 'ds.single-leader',
  });
  const { leader, mode, writeQuorum, timeoutMs } = given;
  if (writeQuorum !== undefined && mode !== 'semi-synchronous') {
    throw new RangeError(`writeQuorum requires the mode 'semi-synchronous', got '${mode}'`);
  }
  const replicas = checkVoters('replicas', options.replicas, writeQuorum);
  if (leader !== undefined && !replicas.includes(leader)) {
    throw new RangeError(`leader must be one of the replicas [${replicas}], got '${leader}'`);
  }
  return {
    ...given,
    replicas,
    leader,
    quorums: new Quorums(mode, writeQuorum),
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
