import { runProgram } from '@ds/internal/run-program';
import { expect, it } from 'vitest';
import { connectLimiter, serveLimiters } from '../../src/processes.ts';

it('a limit in the primary is exact through the reloads of its workers', async () => {
  expect(await runProgram(new URL('cluster-program.ts', import.meta.url))).toEqual({
    before: [300, 300],
    exitCode: 0,
    after: 400,
    tooLarge: 'Infinity',
    flood: 100,
    stalled: false,
    blocks: [false, true, false],
    outage: 'RATELIMIT_UNAVAILABLE',
  });
}, 120_000);

it('a call in the wrong place, or with wrong options, says so', async () => {
  const limit = { name: 'api', limit: 1, per: 'day' } as const;
  await expect(connectLimiter(limit)).rejects.toThrow('must be called in a worker');
  await expect(connectLimiter({ ...limit, points: 1 } as never)).rejects.toThrow('points');
  await expect(connectLimiter({ name: 'api', limit: 1 })).rejects.toThrow('exactly one period');
  const service = await serveLimiters();
  await expect(serveLimiters()).rejects.toThrow('called twice');
  await service.close();
});
