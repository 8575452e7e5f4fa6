/** Runs a number of groups on three processes, first idle and then under writes. */
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import type { Command, NodeSettings, Sample } from './node.ts';

const IDS = ['n1', 'n2', 'n3'];
const WRITERS_PER_PROCESS = 64;

export type Setup = Pick<NodeSettings, 'groups' | 'separate' | 'heartbeatIntervalMs'>;

/** Percentages and memory are means per process; the write rate and CPU per write are sums. */
export async function measure(
  program: string,
  setup: Setup,
  durationMs: number,
  skipsIdle: boolean,
): Promise<object> {
  const folder = mkdtempSync(join(tmpdir(), 'ds-raft-groups-'));
  const free = await freePorts(IDS.length);
  const ports = Object.fromEntries(IDS.map((id, i) => [id, free[i]!]));
  const common = { ...setup, folder, ports, secret: randomUUID() };
  const startMs = performance.now();
  const nodes = IDS.map((self) => fork(program, [JSON.stringify({ ...common, self })]));
  const exits = nodes.map((node) => once(node, 'exit'));
  const reply = async (node: ChildProcess, i: number): Promise<Sample> => {
    const died = exits[i]!.then(([code]) => Promise.reject(new Error(`a node exited: ${code}`)));
    return (await Promise.race([once(node, 'message'), died]))[0] as Sample;
  };
  const run = async (command: Command): Promise<(field: keyof Sample) => number> => {
    for (const node of nodes) node.send(command);
    const samples = await Promise.all(nodes.map(reply));
    return (field) => samples.reduce((sum, sample) => sum + sample[field], 0);
  };
  try {
    await Promise.all(nodes.map(reply));
    const startSeconds = Math.round((performance.now() - startMs) / 1_000);
    const warm = async (command: Command): ReturnType<typeof run> => {
      // The first run warms up the compiler.
      await run(command);
      return run(command);
    };
    const idle = skipsIdle ? undefined : await warm({ durationMs, writers: 0 });
    const busy = await warm({ durationMs, writers: WRITERS_PER_PROCESS });
    return {
      ...setup,
      startSeconds,
      idleCpuPercent: idle && Number((idle('cpuPercent') / IDS.length).toFixed(1)),
      idleRssMiB: idle && Math.round(idle('rssMiB') / IDS.length),
      writesPerSecond: Math.round(busy('writesPerSecond')),
      busyCpuPercent: Math.round(busy('cpuPercent') / IDS.length),
      cpuMicrosPerWrite: Math.round((busy('cpuPercent') * 10_000) / busy('writesPerSecond')),
      failedWrites: busy('failedWrites'),
      elections: Math.round(((idle?.('elections') ?? 0) + busy('elections')) / IDS.length),
    };
  } finally {
    for (const node of nodes) node.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(folder, { recursive: true });
  }
}
