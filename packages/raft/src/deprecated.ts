/** Names that earlier releases exported from `@ds/raft`. */

import type { IndexedConfiguration } from './configuration/configuration-history.ts';
import {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './driver/identity/force-new-cluster.ts';
import {
  type KvStateMachine,
  type KvStateMachineOptions,
  type KvStateMachineSnapshot,
  openKvStateMachine,
} from './state-machine/kv-state-machine.ts';

/** @deprecated Use {@link forceNewCluster}. */
export const continueAlone: typeof forceNewCluster = forceNewCluster;
/** @deprecated Use {@link ForceNewClusterOptions}. */
export type ContinueAloneOptions = ForceNewClusterOptions;
/** @deprecated Use {@link ForceNewClusterResult}. */
export type ContinuedAlone = ForceNewClusterResult;
/** @deprecated Use {@link IndexedConfiguration}. */
export type PlacedConfiguration = IndexedConfiguration;
/** @deprecated Use {@link openKvStateMachine}. */
export const openStoreMachine: typeof openKvStateMachine = openKvStateMachine;
/** @deprecated Use {@link KvStateMachine}. */
export type StoreMachine = KvStateMachine;
/** @deprecated Use {@link KvStateMachineOptions}. */
export type StoreMachineOptions = KvStateMachineOptions;
/** @deprecated Use {@link KvStateMachineSnapshot}. */
export type StoreMachineSnapshot = KvStateMachineSnapshot;
