/** A batch job whose input and output are in a replicated object store on the workers' nodes. */
import { Rendezvous } from '@ds/hashring';
import { openKv } from '@ds/kv';
import { openReplicatedObjects } from '@ds/objects';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { dataset, runDataset, serveBatch } from '@ds/streams/batch';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';

it('tasks run near their chunks, and the output is one object', async ({ onTestFinished }) => {
  const workers = ['a', 'b', 'c'];
  const network = new MemoryNetwork();
  const kv = await openKv({ store: new MemoryStore() });
  const view = new Rendezvous({ epoch: 1, nodes: workers });
  const job = dataset<{ origin: string }>('flights')
    .map(({ origin }) => [origin, 1])
    .reduceByKey((a, b) => a + b)
    .map(([origin, flights]) => ({ origin, flights }))
    .sortBy('origin');
  const nodes = [];
  for (const id of workers) {
    const transport = network.join(id);
    const objects = await openReplicatedObjects({
      kv,
      transport,
      view,
      replicas: 2,
      chunkBytes: 1_700,
      directory: 'chunks',
      fileSystem: new MemoryFileSystem(),
    });
    const server = await serveBatch({ transport, objects, job, scratch: new MemoryStore() });
    onTestFinished(async () => {
      for (const each of [server, objects, transport]) await each.close();
    });
    nodes.push({ transport, objects });
  }
  const { transport, objects } = nodes[0]!;
  await objects.put('flights/2001.jsonl', '{"origin":"SFO"}\n{"origin":"ORD"}\n'.repeat(300));

  const { localTasks } = await runDataset({
    job,
    objects,
    transport,
    workers,
    splitBytes: 1_700,
    inputs: { flights: 'flights/' },
    output: 'counts.csv',
  });
  expect(localTasks).toBeGreaterThanOrEqual(2);
  expect(await (await objects.get('counts.csv'))?.text()).toBe(
    'origin,flights\nORD,300\nSFO,300\n',
  );
});
