// What needs a process of its own: the first import of the package, and a small heap.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const INDEX = JSON.stringify(new URL('../../src/index.ts', import.meta.url).href);

async function outputOf(program: string, ...flags: string[]): Promise<string> {
  const args = ['--conditions=@ds/source', ...flags, '--input-type=module', '--eval', program];
  return (await promisify(execFile)(process.execPath, args)).stdout.trim();
}

it('a step does not run in the context of the request that first imported the package', async () => {
  const output = await outputOf(`
    import { AsyncLocalStorage } from 'node:async_hooks';
    const tenant = new AsyncLocalStorage();
    const { openMemorySagas, saga } = await tenant.run('acme', () => import(${INDEX}));
    const job = saga('job', (ctx) => ctx.step('ask', { run: () => tenant.getStore() ?? 'nobody' }));
    const sagas = await openMemorySagas({ sagas: [job] });
    console.log(await (await tenant.run('globex', () => sagas.start(job, 'j'))).result());`);
  expect(output).toBe('nobody');
});

it('a function that awaits 200,000 promises in one turn keeps none of them', async () => {
  const output = await outputOf(
    `const { openMemorySagas, saga } = await import(${INDEX});
    const job = saga('job', async () => {
      let sum = 0;
      for await (const each of (async function* () { for (let n = 0; n < 200_000; n++) yield 1; })()) sum += each;
      return sum;
    });
    const sagas = await openMemorySagas({ sagas: [job] });
    console.log(String(await (await sagas.start(job, 'j')).result()));`,
    '--max-old-space-size=64',
  );
  expect(output).toBe('200000');
});
