import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../src/demo/cluster.ts';
import { EventLog } from '../../src/demo/event-log.ts';

it('a node that exits before its removal is confirmed does not fail the demo', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-kv-removal-'));
  const failures: string[] = [];
  const cluster = new Cluster({
    directory,
    size: 4,
    records: 0,
    isAttended: false,
    keyFile: 'unused',
    events: new EventLog(() => 0),
    elapsedMs: () => 0,
    serverFile: join(import.meta.dirname, 'programs/leaving-server.mjs'),
    onFailure: ({ message }) => failures.push(message),
  });
  onTestFinished(async () => {
    await cluster.close();
    rmSync(directory, { recursive: true });
  });
  await cluster.start();
  await cluster.remove('n1');
  expect(failures).toEqual([]);
  expect(cluster.ids).toEqual(['n2', 'n3', 'n4']);
});
