/**
 * Jobs of 100 bytes that are added, processed and acknowledged durably, and the heap of a backlog.
 * A peer is left out if its server is not installed. The method is in the broker's
 * docs/benchmarks.md.
 */
import { spawnSync } from 'node:child_process';
import type { Bench, Row, RunContext, Target } from '../bench.ts';
import { isMet } from '../comparison.ts';
import { runProgram } from '../rounds.ts';
import { findPrograms } from '../saga/postgres.ts';
import { history } from './history.ts';
import { EMBEDDED, type Memory, ON_POSTGRES } from './names.ts';
import { openTransaction } from './open-transaction.ts';
import { scaling } from './scaling.ts';

const HEAP = 'heap with a backlog';
const perSecond = { unit: 'jobs/s', better: 'higher' } as const;
const hasRedis = spawnSync('redis-server', ['--version']).status === 0;

async function backlogRows({ folder, settings, progress }: RunContext): Promise<Row[]> {
  progress(`loading a backlog of ${settings.backlog} jobs`);
  const program = [`${folder}/backlog.js`, `--backlog=${settings.backlog}`];
  const output = await runProgram([process.execPath, '--expose-gc', ...program]);
  const [small, large] = JSON.parse(output) as [Memory, Memory];
  const jobs = (memory: Memory): string => `${memory.jobs.toLocaleString('en-US')} jobs`;
  const row = (name: string, field: keyof Memory, target: Target | null): Row => {
    const [ours, peer] = [large[field] / 2 ** 20, small[field] / 2 ** 20];
    const ratio = peer / ours;
    return {
      name: `${name} of ${jobs(large)}`,
      unit: 'MiB',
      ours,
      peer,
      peerName: jobs(small),
      ratio,
      spread: [ratio, ratio],
      target,
      met: target && isMet(target, { ours, ratio }),
    };
  };
  return [row(HEAP, 'heapBytes', 'ratio >= 1'), row('buffers with a backlog', 'bufferBytes', null)];
}

export const bench: Bench = {
  package: 'broker',
  ours: 'ours',
  peers: [...(hasRedis ? ['bullmq'] : []), ...(findPrograms() === undefined ? [] : ['pg-boss'])],
  measures: [
    ...Object.values(EMBEDDED).map((name) => ({
      name,
      ...perSecond,
      target: 'ratio >= 5' as const,
    })),
    ...Object.values(ON_POSTGRES).map((name) => ({
      name,
      ...perSecond,
      target: 'ratio >= 2' as const,
    })),
  ],
  settings: { seconds: '1', backlog: '10000000' },
  keepsData: true,
  instead: { scaling, history, 'open-transaction': openTransaction },
  once: { name: HEAP, measure: backlogRows },
};
