import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import * as exported from '../../src/index.ts';

const journal = () => openJournal({ store: new MemoryStore() });
const close = (opened: { close(): Promise<void> }) => opened.close();
const broker = await exported.openBroker({ journal: await journal() });
let topics = 0;

sweepValidation(exported, {
  BrokerError: 'only the package constructs it',
  NonRetryableError: { args: () => ['no address'] },
  openBroker: {
    args: async () => [{ journal: await journal(), store: new MemoryStore(), timeoutMs: 20_000 }],
    close,
    methods: {
      topic: { args: () => ['orders', { partitions: 2 }] },
      queue: { args: () => ['mail', { leaseMs: 1_000 }], close },
      deleteQueue: { args: () => ['old'] },
      assign: {
        args: () => [
          { group: 'g', partitions: 2, sessionTimeoutMs: 1_000, signal: AbortSignal.abort() },
          () => {
            // Ends the calls whose mutation removed the signal.
            throw new RangeError('the partition must not be assigned');
          },
        ],
      },
    },
  },
});

const topic = { open: (options: exported.TopicOptions) => broker.topic(`t${topics++}`, options) };

sweepValidation(topic, {
  open: {
    args: () => [{ partitions: 2 }],
    methods: {
      publish: {
        args: () => [{ key: 'k', value: 1, timestamp: 5, id: 'a', headers: { a: 'b' } }, {}],
        anyKey: ['0.headers'],
      },
      writes: { args: () => [{ value: 1, partition: 1 }] },
      read: { args: () => [0, { after: 0, follow: false }] },
      consume: {
        args: () => ['g', () => {}, { from: 'latest', batchSize: 5, whenRemoved: 'skip' }],
        close,
      },
      resetGroup: { args: () => ['g', { after: 0 }, { partition: 0 }] },
      deleteGroup: { args: () => ['unknown'] },
      compact: { args: () => [{ tombstoneMs: 5 }] },
      retain: { args: () => [{ maxRecords: 5, maxBytes: 100, maxAgeMs: 5, consumed: true }] },
    },
  },
});

let queues = 0;
const queue = { open: (options: exported.QueueOptions) => broker.queue(`q${queues++}`, options) };
const job = () => ({
  delayMs: 5,
  priority: 1,
  deduplicationId: 'd',
  key: 'k',
  maxAttempts: 2,
  backoff: { initialMs: 1 },
});

sweepValidation(queue, {
  open: {
    args: () => [
      {
        leaseMs: 1_000,
        maxLeaseMs: 5_000,
        retentionMs: 5,
        rateLimit: { max: 5, perMs: 1_000 },
        maxAttempts: 3,
        cacheBytes: 4_096,
        whenRemoved: 'skip',
        timeoutMs: 20_000,
        backoff: { initialMs: 1, maxMs: 5, factor: 2, jitter: 'none' },
      },
    ],
    close,
    methods: {
      add: { args: () => [1, job()] },
      addMany: { args: () => [[{ data: 1, ...job() }]] },
      writes: {
        args: () => [
          [
            { data: 1, ...job() },
            { value: 1, key: 'k', timestamp: 5 },
          ],
        ],
      },
      work: {
        args: () => [
          () => {},
          { concurrency: 2, onError: () => {}, signal: new AbortController().signal },
        ],
        close,
      },
      deadLetters: { args: () => [{ limit: 5, after: undefined }] },
      get: { args: () => ['id'] },
      list: { args: () => [{ state: 'waiting', limit: 5, after: '0:0:1' }] },
      waitFor: { args: () => ['id', { signal: new AbortController().signal }] },
      cancel: { args: () => ['id'] },
      promote: { args: () => ['id'] },
      schedule: {
        args: () => [
          's',
          { data: 1, cron: '@daily', timeZone: 'UTC', whenMissed: 'all', key: 'k' },
        ],
      },
      unschedule: { args: () => ['s'] },
      retry: { args: () => ['id'] },
      discard: { args: () => ['id'] },
    },
  },
});
