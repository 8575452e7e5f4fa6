import { runProgram } from '@ds/internal/run-program';
import { expect, it } from 'vitest';
import { connectCache, serveCache } from '../../src/processes.ts';

it('workers share one coherent cache, which outlasts them', async () => {
  expect(await runProgram(new URL('cluster-program.ts', import.meta.url))).toEqual({
    shared: ['loaded by 1', 'loaded by 1'],
    exitCode: 0,
    reloaded: 'loaded by 1',
    deleted: [null, 'loaded by 2'],
    tagged: null,
    large: ['2', '2'],
  });
}, 120_000);

it('a call in the wrong place, or with wrong options, says so and leaves nothing open', async () => {
  await expect(connectCache({ name: 'users', maxEntries: 1 })).rejects.toThrow(
    'must be called in a worker',
  );
  await expect(serveCache({ name: 'users', maxEntries: 1, view: 1 } as never)).rejects.toThrow(
    'view',
  );
  await expect(serveCache({ name: 'users', maxEntries: 1, ttlMs: 1 })).rejects.toThrow(
    'pass it to connectCache',
  );
  await expect(serveCache({ name: 'users' })).rejects.toThrow('must have a bound');
  await (await serveCache({ name: 'users', maxEntries: 1 })).close();
});
