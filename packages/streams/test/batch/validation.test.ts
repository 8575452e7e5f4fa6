import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as exported from '../../src/batch.ts';
import { MemoryObjects } from './memory-objects.ts';

const job = exported.dataset('in');
const same = (row: unknown): unknown => row;
const stores = () => ({
  objects: new MemoryObjects({ 'in.jsonl': '{"a":1}' }),
  scratch: new MemoryStore(),
});
const run = () => ({
  job: Object.create(job),
  inputs: { in: 'in.jsonl' },
  exportName: 'default',
  threads: 0,
  ...stores(),
  partitions: 1,
  memoryBytes: 2_000,
  splitBytes: 100,
  maxAttempts: 1,
  onProgress: same,
});

sweepValidation(exported, {
  dataset: {
    args: () => [
      'in',
      {
        format: 'csv',
        columns: { a: 'string' },
        header: true,
        decimalSeparator: ',',
        nullText: '',
      },
    ],
    anyKey: ['1.columns'],
    methods: {
      map: { args: () => [same] },
      filter: { args: () => [same] },
      flatMap: { args: () => [same] },
      reduceByKey: { args: () => [same] },
      union: { args: () => [Object.create(job)] },
      distinct: { args: () => ['a'] },
      limit: { args: () => [1] },
      sortBy: { args: () => ['a', { descending: true }] },
      join: {
        args: () => [Object.create(job), { on: ['a', same], type: 'left', strategy: 'broadcast' }],
      },
    },
  },
  collectDataset: { args: () => [run()], anyKey: ['0.inputs'] },
  runDataset: {
    args: () => [{ ...run(), output: 'out', outputFormat: 'csv', outputColumns: { a: 'number' } }],
    anyKey: ['0.inputs', '0.outputColumns'],
  },
  serveBatch: {
    args: () => [
      {
        job: Object.create(job),
        ...stores(),
        name: 'batch',
        transport: new MemoryNetwork().join('a'),
      },
    ],
    close: (server: exported.BatchServer) => server.close(),
  },
  StreamsError: 'made by this package alone',
});
