/**
 * The administration's own view of the queues, topics and sagas in the cluster's journal. It shares
 * no handle with the application, whose options and definitions therefore stay as they are.
 *
 * Cost: the code is imported on first use. A member that has been asked keeps each queue open, and
 * one entry in memory for each retained saga.
 */
import type { Broker, QueueCounts } from '@ds/broker';
import type { Timer } from '@ds/clock';
import type { Sagas } from '@ds/saga';
import type { SagaRequestCounts } from '@ds/saga/internal';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import { messageOf } from '../../member/polling.ts';
import { adopt, contextOf } from '../../services/open-service.ts';
import type { ServiceContext } from '../../services/service-context.ts';

export interface QueueReport {
  readonly name: string;
  /** Absent if the queue cannot be read, and then `error` says why. */
  readonly counts?: QueueCounts;
  readonly isPaused?: boolean;
  readonly error?: string;
}

export interface TopicReport {
  readonly name: string;
  readonly partitions: number;
  /** The offsets between the first and the last retained message of each partition. */
  readonly messages: number;
  /** Since the topic was created. */
  readonly published: number;
  readonly groups: readonly { name: string; members: number; lag: number }[];
}

export interface WorkReport {
  readonly queues: readonly QueueReport[];
  readonly topics: readonly TopicReport[];
  /** The number of sagas in each state. */
  readonly sagas: Readonly<Record<string, number>>;
  readonly sagaRequests: SagaRequestCounts;
}

/** Open sagas append heartbeats to the journal, so they are closed when no operator uses them. */
const SAGAS_IDLE_MS = 60_000;

const inspectors = /* @__PURE__ */ new WeakMap<MemberHandle, Inspector>();

export function inspectorOf(cluster: MemberHandle): Inspector {
  return inspectors.getOrInsertComputed(cluster, () => new Inspector(cluster));
}

class Inspector {
  readonly #cluster: MemberHandle;
  readonly #context: ServiceContext;
  /** The handle that the fields below belong to. The cluster replaces it if a caller closes it. */
  #journal: MemberHandle['journal'] | undefined;
  #broker: Promise<Broker<never>> | undefined;
  #sagas: Promise<Sagas<never>> | undefined;
  #countSagas: (() => Promise<Record<string, number>>) | undefined;
  #idle: Timer | undefined;
  #surveying: Promise<WorkReport> | undefined;

  constructor(cluster: MemberHandle) {
    this.#cluster = cluster;
    this.#context = contextOf('createAdminHandler', cluster);
    this.#context.open.add({ close: () => this.#idle?.cancel() });
  }

  broker(): Promise<Broker<never>> {
    const journal = this.#currentJournal();
    const { clock, random } = this.#context;
    this.#broker ??= import('@ds/broker')
      .then(({ openBroker }) => openBroker({ journal, clock, random }))
      .then((broker) => adopt(this.#context, broker))
      .catch((error) => {
        this.#broker = undefined;
        throw error;
      });
    return this.#broker;
  }

  /** They have no definitions, and so run no step. */
  sagas(): Promise<Sagas<never>> {
    const journal = aliasOf(this.#currentJournal());
    const { clock, random, closed } = this.#context;
    closed.throwIfAborted();
    // How long an ended saga is kept is the application's decision.
    const options = { sagas: [], journal, clock, random, retentionMs: Number.MAX_SAFE_INTEGER };
    this.#sagas ??= import('@ds/saga')
      .then(({ openSagas }) => openSagas(options))
      .then((sagas) => adopt(this.#context, sagas))
      .catch((error) => {
        this.#sagas = undefined;
        throw error;
      });
    this.#idle?.cancel();
    this.#idle = clock.setTimer(SAGAS_IDLE_MS, () => {
      this.#release(this.#sagas);
      this.#sagas = undefined;
    });
    return this.#sagas;
  }

  /** Waits for a quorum. Concurrent calls share one survey. */
  survey(): Promise<WorkReport> {
    this.#surveying ??= this.#survey().finally(() => {
      this.#surveying = undefined;
    });
    return this.#surveying;
  }

  async #survey(): Promise<WorkReport> {
    const broker = await this.broker();
    const { countSagaRequests, sagaCounter } = await import('@ds/saga/internal');
    const journal = this.#currentJournal();
    this.#countSagas ??= sagaCounter(journal);
    const [sagas, sagaRequests, queueNames, topicInfos] = await Promise.all([
      this.#countSagas(),
      countSagaRequests(journal, this.#context.clock.now()),
      broker.queues(),
      broker.topics(),
    ]);
    const [queues, topics] = await Promise.all([
      Promise.all(queueNames.map((name) => describeQueue(broker, name))),
      Promise.all(topicInfos.map(({ name }) => describeTopic(broker, name))),
    ]);
    return { queues, topics, sagas, sagaRequests };
  }

  #currentJournal(): MemberHandle['journal'] {
    const { journal } = this.#cluster;
    if (journal === this.#journal) return journal;
    for (const service of [this.#broker, this.#sagas]) this.#release(service);
    [this.#broker, this.#sagas, this.#countSagas] = [undefined, undefined, undefined];
    this.#journal = journal;
    return journal;
  }

  #release(opening: Promise<{ close(): Promise<void> }> | undefined): void {
    opening
      ?.then((service) => service.close())
      .catch((error) => this.#context.onProblem(`a service did not close cleanly: ${error}`));
  }
}

/**
 * The same journal under another identity. `openSagas` accepts each handle once, because a second
 * worker on an embedded journal would repeat steps. That of a cluster takes any number of workers.
 */
function aliasOf<Journal extends object>(journal: Journal): Journal {
  return new Proxy(journal, {
    get(target, field) {
      const value: unknown = Reflect.get(target, field);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** A damaged queue leaves the others visible. */
async function describeQueue(broker: Broker<never>, name: string): Promise<QueueReport> {
  try {
    const queue = await broker.queue(name);
    const [counts, isPaused] = await Promise.all([queue.counts(), queue.isPaused()]);
    return { name, counts, isPaused };
  } catch (error) {
    return { name, error: messageOf(error) };
  }
}

async function describeTopic(broker: Broker<never>, name: string): Promise<TopicReport> {
  const topic = await broker.topic(name);
  const [offsets, groups] = await Promise.all([topic.offsets(), topic.groups()]);
  return {
    name,
    partitions: topic.partitions,
    messages: offsets.reduce((sum, { first, last }) => sum + last - first + 1, 0),
    published: offsets.reduce((sum, { last }) => sum + last, 0),
    groups: groups.map(({ name, members, lag }) => ({ name, members: members.length, lag })),
  };
}
