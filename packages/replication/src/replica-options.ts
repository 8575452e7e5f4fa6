/** The options that every topology has. */
import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  CLOCK,
  callable,
  checkOptions,
  type Fields,
  keyValueStore,
  positive,
  required,
  TRANSPORT,
  type WithByteStore,
  withByteStore,
  word,
} from '@ds/internal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import type { NodeId, Transport } from '@ds/transport';

export interface ReplicaOptions {
  /** The cluster's name. Nodes and stored data of another cluster are rejected. */
  readonly cluster: string;
  /** This node's transport, whose `self` is its id. It is not closed with the store. */
  readonly transport: Transport;
  /** An engine for this replica alone. It is not closed with the store. */
  readonly store: KeyValueStore;
  /** Returns a number in [0, 1), for ids. Must not repeat after a restart. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** Each topology documents its own use of time. */
type Common = ReplicaOptions & { readonly clock?: Clock | undefined; readonly timeoutMs?: number };

export const REPLICA_FIELDS: Fields<Common> = {
  cluster: required(word(128)),
  transport: required(TRANSPORT),
  store: required(keyValueStore()),
  timeoutMs: positive,
  clock: CLOCK,
  random: callable,
};

/** Validates the options, and adds the node's id and the default ports. */
export function checkReplicaOptions<Options extends WithTypedView<Common>>(
  who: string,
  options: Options,
  fields: Fields<Options>,
): WithByteStore<Options> & { self: NodeId; clock: Clock; random: () => number } {
  const given = checkOptions(who, options, fields);
  const { transport, clock = recoveringClock(), random = Math.random } = given;
  return { ...withByteStore(given), self: transport.self, clock, random };
}
