/** Probes of a worker of `node:cluster` that goes on with its job after a disconnect. */
import cluster from 'node:cluster';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { openProcessTransport, ProcessRelay } from '@ds/transport/processes';
import { type Outcomes, Probes } from './observe.ts';

/** A disconnected worker cannot send its outcomes. */
const OUTCOMES_FILE = 'worker.json';

export async function probeDisconnectedWorker(probes: Probes): Promise<void> {
  const worker = new ProcessRelay().add(cluster.fork());
  worker.on('message', (message) => message === 'working' && worker.disconnect());
  await probes.result('the exit code', async () => (await once(worker, 'exit'))[0]);
  const outcomes: Outcomes = JSON.parse(readFileSync(OUTCOMES_FILE, 'utf8'));
  for (const [name, outcome] of Object.entries(outcomes)) probes.record(name, outcome);
}

/** The worker's half. */
export async function finishJob(): Promise<void> {
  const transport = await openProcessTransport({ self: 'worker' });
  const progress = transport.channel('progress', Number);
  process.send!('working');
  await once(process, 'disconnect');

  const outcomes: Outcomes = {};
  const probes = new Probes('after a disconnect', outcomes);
  await probes.result('send to a peer', () => progress.send('primary', 50));
  await probes.result('send to itself', () => progress.send('worker', 50));
  await probes.call('a new channel', () => transport.channel('result', String));
  await transport.close();
  await probes.result('send after close', () => progress.send('primary', 100));
  writeFileSync(OUTCOMES_FILE, JSON.stringify(outcomes));
}
