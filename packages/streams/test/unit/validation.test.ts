import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import * as exported from '../../src/index.ts';
import { Pipeline } from '../../src/index.ts';

function pipeline(): Pipeline {
  const built = new Pipeline();
  built.stream('in').to('out');
  return built;
}

const clock = new (class {
  now = (): number => 0;
})();
const source = {
  timestamp: () => 0,
  maxOutOfOrderMs: 1,
  maxFutureMs: 1,
  idleMs: 1,
  invalid: 'bad',
};

const journal = await openJournal({ store: new MemoryStore() });
const out = new (class {
  writes = () => [];
})();
const limits = { partitions: 1, batchSize: 1, compactAfterBytes: 1, timeoutMs: 20_000 };

sweepValidation(exported, {
  Pipeline: {
    args: () => [],
    methods: {
      stream: { args: () => ['in', { ...source }] },
      table: { args: () => ['rows', { ...source, versioned: true }] },
    },
  },
  TestDriver: {
    args: () => [pipeline(), { clock }],
    methods: { advanceTo: { args: () => [1] }, output: { args: () => ['out'] } },
  },
  runBatch: { args: () => [pipeline(), { in: [] }, { clock }] },
  openJob: {
    args: () => [
      {
        name: 'job',
        pipeline: pipeline(),
        journal,
        sources: { in: [] },
        sinks: { out },
        deadLetters: out,
        memoryBytes: 1_000,
        allowDroppedState: false,
        acceptsTrimmedHistory: false,
        ...limits,
      },
    ],
  },
  deleteJob: { args: () => [{ journal, name: 'other', store: new MemoryStore() }] },
  deleteSavepoint: { args: () => [{ journal, name: 'other' }] },
  tumbling: { args: () => [10] },
  hopping: { args: () => [10, 5] },
  sliding: { args: () => [10] },
  session: { args: () => [10] },
  StreamsError: 'made by this package alone',
});
