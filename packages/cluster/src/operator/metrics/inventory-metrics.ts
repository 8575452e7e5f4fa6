/** The Prometheus metrics of a member's disk, and of the cluster's objects, queues, topics and sagas. */
import { Gauge, type Registry } from 'prom-client';
import type { Inventory } from '../admin/inventory.ts';

type Sample = readonly [value: number | undefined, ...labels: string[]];

interface Definition {
  readonly help: string;
  readonly labels?: readonly string[];
  samples(inventory: Inventory, self: string): readonly Sample[];
}

const sumOf = (sizes: Readonly<Record<string, number>>): number =>
  Object.values(sizes).reduce((sum, bytes) => sum + bytes, 0);

const METRICS: Readonly<Record<string, Definition>> = {
  ds_disk_used_bytes: {
    help: "The sizes of the files in this member's directory.",
    labels: ['by'],
    samples({ vitals }, self) {
      const disk = vitals.get(self)?.disk;
      if (disk === undefined) return [];
      const [stores, objects] = [sumOf(disk.stores), sumOf(disk.objects)];
      return [
        [stores, 'stores'],
        [objects, 'objects'],
        [disk.bytes - stores - objects, 'cluster'],
      ];
    },
  },
  ds_disk_free_bytes: {
    help: "The space left on the volume of this member's directory.",
    samples: ({ vitals }, self) => [[vitals.get(self)?.disk?.freeBytes]],
  },
  ds_objects_lost: {
    help: 'Objects without an intact copy in the newest repair pass, up to 1,000.',
    labels: ['store'],
    samples: ({ objectStores }) =>
      objectStores.map(({ name, lastRepair }) => [lastRepair?.lost.length, name]),
  },
  ds_objects_chunks: {
    help: 'Chunks in the newest repair pass.',
    labels: ['store'],
    samples: ({ objectStores }) =>
      objectStores.map(({ name, lastRepair }) => [lastRepair?.chunks, name]),
  },
  ds_objects_under_replicated_chunks: {
    help: 'Chunks with too few reachable copies in the newest repair pass.',
    labels: ['store'],
    samples: ({ objectStores }) =>
      objectStores.map(({ name, lastRepair }) => [lastRepair?.underReplicated, name]),
  },
  ds_journal_readable: {
    help: '1 if this scrape has the metrics of queues, topics and sagas, else 0.',
    samples: ({ work }) => [[Number(work !== undefined)]],
  },
  ds_queue_jobs: {
    help: "A queue's jobs by state. The completed ones count since its creation.",
    labels: ['queue', 'state'],
    samples: ({ work }) =>
      work?.queues.flatMap(({ name, counts }) =>
        Object.entries({ ...counts }).map(([state, count]): Sample => [count, name, state]),
      ) ?? [],
  },
  ds_queue_paused: {
    help: '1 if the queue is paused, else 0.',
    labels: ['queue'],
    samples: ({ work }) =>
      work?.queues.map(({ name, isPaused }) => [Number(isPaused === true), name]) ?? [],
  },
  ds_topic_messages: {
    help: 'The retained messages of a topic.',
    labels: ['topic'],
    samples: ({ work }) => work?.topics.map(({ name, messages }) => [messages, name]) ?? [],
  },
  ds_topic_lag_messages: {
    help: 'The messages that a consumer group has not committed.',
    labels: ['topic', 'group'],
    samples: ({ work }) =>
      work?.topics.flatMap(({ name, groups }) =>
        groups.map((group): Sample => [group.lag, name, group.name]),
      ) ?? [],
  },
  ds_sagas: {
    help: 'Sagas by state.',
    labels: ['state'],
    samples: ({ work }) => Object.entries(work?.sagas ?? {}).map(([state, n]) => [n, state]),
  },
  ds_saga_requests_refused: {
    help: 'The starts and signals of transactions that sagas have refused, since the cluster was created.',
    samples: ({ work }) => (work ? [[work.sagaRequests.refused]] : []),
  },
  ds_saga_requests_wait_seconds: {
    help: 'For how long the oldest start or signal of a transaction has waited for a worker or a store.',
    samples: ({ work }) => (work ? [[work.sagaRequests.waitingMs / 1_000]] : []),
  },
};

/** Returns the function that sets them before a scrape. What is unknown is absent, and not 0. */
export function addInventoryMetrics(
  registry: Registry,
  self: string,
): (inventory: Inventory) => void {
  const gauges = Object.entries(METRICS).map(([name, { help, labels = [], samples }]) => {
    const gauge = new Gauge({ name, help, labelNames: labels, registers: [registry] });
    return { gauge, samples };
  });
  return (inventory) => {
    for (const { gauge, samples } of gauges) {
      gauge.reset();
      // `reset` leaves a gauge without labels at 0.
      gauge.remove({});
      for (const [value, ...labels] of samples(inventory, self)) {
        if (value !== undefined) gauge.labels(...labels).set(value);
      }
    }
  };
}
