/** The mover's memory for `--megabytes` of data and for ten times as much, in fresh processes. */
import { join } from 'node:path';
import type { Row, RunContext } from '../bench.ts';
import { runProgram } from '../rounds.ts';
import { costRow } from './load.ts';

export async function measureMemory({ folder, settings, progress }: RunContext): Promise<Row[]> {
  const [small, large] = [Number(settings.megabytes), 10 * Number(settings.megabytes)];
  const peaks = async (megabytes: number): Promise<{ live: number; resident: number }> => {
    progress(`cost: memory to move ${megabytes} MB`);
    const mover = [join(folder, 'mover.js'), `--megabytes=${megabytes}`];
    return JSON.parse(await runProgram([process.execPath, '--expose-gc', ...mover]));
  };
  const [few, many] = [await peaks(small), await peaks(large)];
  return (['live', 'resident'] as const).map((kind) =>
    costRow(
      {
        name: `cost: peak ${kind} memory to move ${large} MB`,
        unit: 'MB',
        peerName: `${small} MB`,
      },
      [[many[kind] / 1e6, few[kind] / 1e6]],
      kind === 'live' ? 'ratio >= 0.9' : null,
    ),
  );
}
