/** A worker process: runs its share of the job and sends notices. It has no disk of its own. */
import { setTimeout as wait } from 'node:timers/promises';
import { openBroker } from '@ds/broker';
import { connectCluster } from '@ds/cluster';
import { openJob } from '@ds/streams';
import { flightsPipeline } from './pipeline.ts';
import { openTopics } from './topics.ts';
import type { Lease, WorkerReport } from './view-model.ts';

/** Short, so that the partitions of a killed worker move soon. */
const SESSION_TIMEOUT_MS = 2_000;
/** The latency of the simulated gateway that delivers notices. */
const SEND_MS = 200;
/** The gateway rejects longer delays, so that the demo has dead letters. */
const MAX_DELAY_MINUTES = 600;
const REPORT_INTERVAL_MS = 100;

process.once('disconnect', () => process.exit());

const { journal } = await connectCluster({
  members: { a: process.env.FLIGHTS_ADDRESS! },
  token: process.env.FLIGHTS_TOKEN!,
});
const broker = await openBroker({ journal });
const { flights, airports, hours, states, notices, sent } = await openTopics(broker);

const job = await openJob({
  name: 'delays',
  pipeline: flightsPipeline(),
  journal,
  sources: { flights, airports },
  sinks: { hours, states, notices },
  groups: {
    assign: (options, run) =>
      broker.assign({ ...options, sessionTimeoutMs: SESSION_TIMEOUT_MS }, run),
  },
});

const leases = new Set<Lease>();
/** The expected failure, which the page shows as a dead letter. */
const REJECTED = new Error('the gateway rejects delays over 10 hours');
const sender = notices.work(
  async ({ data, token, attempt }, { signal }) => {
    const lease = { notice: data.text, token, attempt };
    leases.add(lease);
    try {
      await wait(SEND_MS, undefined, { signal });
      if (data.delay > MAX_DELAY_MINUTES) throw REJECTED;
      // A notice is redelivered if this process dies before acknowledging it, so the id matters.
      await sent.publish({ value: data.row, id: `${data.row}` }, { signal });
    } finally {
      leases.delete(lease);
    }
  },
  {
    concurrency: 64,
    onError: (error) => {
      if (error !== REJECTED) console.warn(`a notice failed: ${error}`);
    },
  },
);

setInterval(() => {
  const partitions = job
    .status()
    .tasks.filter(({ source }) => source === 'flights')
    // A task is named `<stage>.<partition>`.
    .map(({ task, offsets }) => ({
      partition: Number(task.split('.')[1]),
      offset: offsets[0] ?? 0,
    }))
    .sort((a, b) => a.partition - b.partition);
  const report: WorkerReport = { partitions, leases: [...leases] };
  process.send?.(report);
}, REPORT_INTERVAL_MS);

await Promise.all([job.done, sender.done]);
