import { sweepValidation } from '@ds/internal/sweep';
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
  tumbling: { args: () => [10] },
  hopping: { args: () => [10, 5] },
  sliding: { args: () => [10] },
  session: { args: () => [10] },
  StreamsError: 'made by this package alone',
});
