/** The services whose state is in the cluster's journal. */

import {
  type Broker,
  openBroker,
  type Queue,
  type QueueOptions,
  type Topic,
  type TopicOptions,
} from '@ds/broker';
import {
  type EventStore,
  type EventStoreOptions,
  openEventStore as openEvents,
} from '@ds/eventstore';
import { argument, isPlainObject, sharedByCopies, validator } from '@ds/internal';
import type { Sagas, SagasOptions } from '@ds/saga';
import type { WithTypedView } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import type { ClusterHandle } from '../interfaces/cluster.ts';
import { awaitingTime } from './delayed-adds.ts';
import { replacingWorkers } from './module-reloads.ts';
import { adopt, contextOf } from './open-service.ts';
import { openOrShareSagas } from './reloaded-sagas.ts';

/** Options of {@link openSagas}, as in `@ds/saga`. */
export type ClusterSagasOptions = Pick<SagasOptions, 'leaseMs' | 'maxRunning' | 'retentionMs'>;

/** Options of {@link openEventStore}, as in `@ds/eventstore`. */
export type ClusterEventStoreOptions = Partial<
  Pick<EventStoreOptions, 'projections' | 'store' | 'consumerId' | 'cachedStates' | 'onProblem'>
>;

const OPTIONS = validator<object>('an object of options', isPlainObject);

/** By journal handle, which the cluster replaces if the caller closes it. */
const brokers = /* @__PURE__ */ sharedByCopies(
  'cluster/brokers',
  () => new WeakMap<object, Promise<Broker>>(),
);

function brokerOf(who: string, cluster: ClusterHandle): Promise<Broker> {
  const context = contextOf(who, cluster);
  const { clock, random } = context;
  const { journal } = cluster;
  let broker = brokers.get(journal);
  if (broker !== undefined) return broker;
  broker = openBroker({ journal, clock, random }).then((opened) => adopt(context, opened));
  brokers.set(journal, broker);
  // The caller gets the error, and the next one tries again.
  broker.catch(() => brokers.delete(journal));
  return broker;
}

/**
 * Opens or creates a job queue of `@ds/broker` that all members and clients share.
 *
 * @example
 * ```ts
 * const emails = await openQueue<{ to: string }>(cluster, 'emails', { maxAttempts: 3 });
 * await emails.add({ to: 'ada@example.com' });
 * emails.work((job) => send(job.data));
 * ```
 */
export async function openQueue<Data = unknown>(
  cluster: ClusterHandle,
  name: string,
  options?: QueueOptions,
): Promise<Queue<Data>> {
  const broker = await brokerOf('openQueue', cluster);
  const queue = awaitingTime(
    contextOf('openQueue', cluster),
    await broker.queue<Data>(name, options),
  );
  return replacingWorkers(cluster, queue);
}

/** Opens or creates a topic of `@ds/broker` that all members and clients share. */
export async function openTopic<Value = unknown>(
  cluster: ClusterHandle,
  name: string,
  options?: TopicOptions,
): Promise<Topic<Value>> {
  return (await brokerOf('openTopic', cluster)).topic<Value>(name, options);
}

/**
 * Runs sagas of `@ds/saga`, and takes over those of processes that die. Call it once per process,
 * with all its definitions; without any, the process only signals and inspects sagas. A module
 * that is evaluated again gets the same sagas, with its new definitions; see docs/processes.md.
 */
export async function openSagas(
  cluster: ClusterHandle,
  sagas: SagasOptions['sagas'],
  options: ClusterSagasOptions = {},
): Promise<Sagas<never>> {
  const context = contextOf('openSagas', cluster);
  argument('openSagas: the options', options, OPTIONS);
  return openOrShareSagas(cluster, context, sagas, options);
}

/**
 * Opens an event store of `@ds/eventstore` whose events all members and clients share. Read models
 * are local. Without a `store` they are in memory, and are rebuilt from the events at each start,
 * which fails once retention has removed some. Snapshots are in the journal.
 */
export async function openEventStore(
  cluster: ClusterHandle,
  options: WithTypedView<ClusterEventStoreOptions> = {},
): Promise<EventStore> {
  const context = contextOf('openEventStore', cluster);
  argument('openEventStore: the options', options, OPTIONS);
  const opened = await openEvents({
    ...options,
    store: options.store === undefined ? new MemoryStore() : options.store,
    // Otherwise every start would leave a checkpoint behind.
    holdsRetention: options.store !== undefined,
    journal: cluster.journal,
    clock: context.clock,
  });
  return adopt(context, opened);
}
