import { runProgram } from '@ds/internal/run-program';
import { expect, it } from 'vitest';

it('a worker with an open ring and group exits when it is disconnected', async () => {
  const program = new URL('disconnected-worker-program.ts', import.meta.url);
  expect(await runProgram(program)).toEqual({ exitCode: 0 });
}, 120_000);
