import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openJob, Pipeline, runBatch, tumbling } from '../../src/index.ts';

const pair = (left: unknown, right: unknown) => `${left}-${right}`;
const records = (name: string, keys: number, stepMs: number) =>
  Array.from({ length: 60 }, (_, at) => ({
    key: `k${at % keys}`,
    value: `${name}${at}`,
    timestamp: at * stepMs,
  }));
const sources = { L: records('l', 5, 3), R: records('r', 7, 4) };

/** The outputs of a job with three partitions. */
async function outputsOf(pipeline: Pipeline): Promise<string[]> {
  const journal = await openJournal({ store: new MemoryStore() });
  const out = {
    writes: (messages: readonly { key?: string; value: unknown }[]) => [
      {
        stream: 'out',
        records: messages.map(({ key, value }) => ({ type: 'out', data: `${key} ${value}` })),
      },
    ],
  };
  const job = await openJob({
    name: 'joins',
    pipeline,
    journal,
    sources,
    sinks: { out },
    partitions: 3,
  });
  await job.done;
  const lines: string[] = [];
  for await (const page of journal.read({ stream: 'out' }))
    lines.push(...page.map(({ data }) => `${data}`));
  await job.close();
  await journal.close();
  return lines;
}

it.each<[string, (p: Pipeline) => { to(sink: string): void }]>([
  ['interval', (p) => p.stream('L').join(p.stream('R'), { type: 'outer', withinMs: 9 }, pair)],
  [
    'window',
    (p) => p.stream('L').join(p.stream('R'), { type: 'outer', window: tumbling(20) }, pair),
  ],
  ['table', (p) => p.stream('L').join(p.table('R'), { type: 'left' }, pair)],
  [
    'versioned table',
    (p) => p.stream('L').join(p.table('R', { versioned: true }), { type: 'left' }, pair),
  ],
])('a partitioned job gives the results of a batch run: join by %s', async (_, build) => {
  const p = new Pipeline();
  build(p).to('out');
  const { out } = await runBatch(p, sources);
  expect((await outputsOf(p)).sort()).toEqual(
    out!.map(({ key, value }) => `${key} ${value}`).sort(),
  );
});

it('a chain of table joins is consistent in a partitioned job', async () => {
  const p = new Pipeline();
  const right = p.table('R');
  p.table('L').join(right, { type: 'outer' }, pair).join(right, { type: 'left' }, pair).to('out');
  const lines = await outputsOf(p);
  expect(new Set(lines).size).toBe(120);
  expect(lines).toHaveLength(120);
  for (const line of lines) expect(line).toMatch(/-(\w+)-\1$/);
});
