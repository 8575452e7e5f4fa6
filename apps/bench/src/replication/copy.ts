/**
 * A new read replica copies the data while 64 clients keep writing. The copy ends when the replica
 * is within a second of the leader. The baseline is the write rate before the replica starts and
 * after it is stopped. Memory is the resident set, sampled four times a second.
 */
import { setTimeout } from 'node:timers/promises';
import type { Row, RunContext, Target } from '../bench.ts';
import { isMet } from '../comparison.ts';
import { KEYS } from '../kv-store/store.ts';
import { CLIENTS } from './load.ts';
import { type Replicas, startReplicas } from './replicas.ts';

const BASELINE_MS = 4_000;
const TIMEOUT_MS = 600_000;
const MB = 1e6;

export async function measureCopy({ folder, settings, progress }: RunContext): Promise<Row[]> {
  const megabytes = Number(settings.megabytes);
  if (!(megabytes > 0)) throw new RangeError(`--megabytes must be positive, got ${megabytes}`);
  progress(`copy: loading ${megabytes} MB`);
  const replicas = await startReplicas(folder, megabytes);
  let [done, isRunning] = [0, true];
  const rate = async (work: () => Promise<unknown>): Promise<number> => {
    const [before, startMs] = [done, performance.now()];
    await work();
    return ((done - before) * 1_000) / (performance.now() - startMs);
  };
  const run = async (): Promise<Row[]> => {
    await setTimeout(BASELINE_MS);
    const before = await rate(() => setTimeout(BASELINE_MS));
    progress('copy: starting the new follower');
    const peak = { n1: 0, n3: 0 };
    const startMs = performance.now();
    const during = await rate(() => copy(replicas, peak, before));
    const seconds = (performance.now() - startMs) / 1_000;
    const baseline = (before + (await rate(() => setTimeout(BASELINE_MS)))) / 2;
    const name = `copy of ${megabytes} MB in ${seconds.toFixed(0)} s`;
    return [
      row(`${name}: put, 64 clients`, '/s', during, baseline, 'no copy', 'ratio >= 0.7'),
      row(`${name}: follower's peak memory`, 'MB', peak.n3 / MB, megabytes, 'the data'),
      row(`${name}: leader's peak memory`, 'MB', peak.n1 / MB, megabytes, 'the data'),
    ];
  };
  try {
    const clients = await Promise.all(
      Array.from({ length: CLIENTS }, (_, i) => replicas.connect(i)),
    );
    let next = 0;
    const writing = clients.map(async (client) => {
      for (; isRunning; done += 1) await client.put(next++ % KEYS);
      await client.close();
    });
    const rows = run().finally(() => {
      isRunning = false;
    });
    await Promise.all([rows, ...writing]);
    return await rows;
  } finally {
    await replicas.servers.stop();
  }
}

async function copy(
  replicas: Replicas,
  peak: Record<string, number>,
  maxLag: number,
): Promise<void> {
  const joiner = replicas.join();
  const startedAt = replicas.status('n1')!.committed;
  try {
    for (const endMs = performance.now() + TIMEOUT_MS; performance.now() < endMs;) {
      await setTimeout(100);
      joiner.check();
      for (const id in peak) peak[id] = Math.max(peak[id]!, replicas.status(id)?.rssBytes ?? 0);
      const required = Math.max(startedAt, replicas.status('n1')!.committed - maxLag);
      if ((replicas.status('n3')?.committed ?? 0) >= required) return;
    }
    throw new Error(`the follower did not catch up within ${TIMEOUT_MS} ms`);
  } finally {
    await joiner.stop();
  }
}

function row(
  name: string,
  unit: '/s' | 'MB',
  ours: number,
  peer: number,
  peerName: string,
  target: Target | null = null,
): Row {
  const ratio = unit === '/s' ? ours / peer : peer / ours;
  const met = target && isMet(target, { ours, ratio });
  return { name, unit, ours, peer, peerName, ratio, spread: [ratio, ratio], target, met };
}
