// Sagas whose history has a patch that only some of the workers have.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Sagas } from '../../src/index.ts';
import { booking, orderOf, refused, trip } from '../canary.ts';
import { errorOf } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

/** An order has begun on a new worker, whose crash has left it to two old ones. */
async function canary() {
  const shared = await sharedJournal();
  const { join, pass, until } = shared;
  const calls: string[] = [];
  const problems: string[] = [];
  const worker = (name: string) =>
    join([orderOf(name, calls)], { onProblem: (problem) => problems.push(problem) });

  const first = await worker('new');
  await until(first.startByName('order', 'o'));
  await worker('old');
  await worker('old');
  await pass(1);
  first.kill();
  await pass(3);
  expect(calls.splice(0)).toEqual(['o reserve new', 'o screen new']);
  return { ...shared, calls, problems, worker, client: await join([]) };
}

async function countOf(sagas: Sagas, type: string): Promise<number> {
  const history = await Array.fromAsync(sagas.history('o'));
  return history.filter((event) => event.type === type && 'lacksPatch' in event).length;
}

it.each([
  ['the youngest', ['new']],
  ['older than two without it', ['new', 'old', 'old']],
])('a waiting caller gets its result from a worker with the patch that is %s', async (_, names) => {
  const { worker, client, calls, problems, until } = await canary();
  for (const name of names) await worker(name);
  const result = client.result('o');
  await until(client.signal('o', 'paid'));

  expect(await until(result)).toBe('shipped');
  expect([calls, problems]).toEqual([['o ship new'], []]);
  expect(await until(countOf(client, 'resumed'))).toBe(names.length);
});

it('a worker with the patch also compensates the saga', async () => {
  const { worker, client, calls, until } = await canary();
  await worker('new');
  await until(client.cancel('o'));
  expect((await errorOf(until(client.result('o')))).code).toBe('SAGA_COMPENSATED');
  expect(calls).toEqual(['o undo-screen new', 'o undo-reserve new']);
});

it('the saga is passed on again if its next owner has just died', async () => {
  const { worker, client, calls, pass, until } = await canary();
  await worker('new');
  (await worker('new')).kill();
  await until(client.signal('o', 'paid'));
  await pass(5);
  expect(await until(client.result('o'))).toBe('shipped');
  expect(calls).toEqual(['o ship new']);
});

it('the saga is parked once all have tried, and resumes when the patch is deployed', async () => {
  const { worker, client, calls, problems, pass, until } = await canary();
  await until(client.signal('o', 'paid'));
  await pass(5);
  expect((await errorOf(until(client.result('o')))).message).toContain("the patch 'screen'");
  expect(await until(countOf(client, 'resumed'))).toBe(1);
  expect(problems).toEqual([expect.stringContaining("the patch 'screen'")]);

  await worker('new');
  await pass(1);
  expect(await until(client.result('o'))).toBe('shipped');
  expect(calls).toEqual(['o ship new']);
});

it('stored hand-overs, effects of earlier rounds and refusal codes keep their meaning', async () => {
  const { place, journal, join, pass, until } = await sharedJournal();
  const file = new URL('../golden/canary-1.json', import.meta.url);
  for (const { stream, type, data } of JSON.parse(readFileSync(file, 'utf8'))) {
    await until(journal.append([{ stream, records: [{ type, data }] }]));
  }
  await place.clock.run(61_000);
  const sagas = await join([orderOf('new', []), booking, trip, refused], { onProblem() {} });
  await pass(3);

  expect(await until(countOf(sagas, 'resumed'))).toBe(1);
  expect(await until(sagas.result('o'))).toBe('shipped');
  const { cause } = await errorOf(until(sagas.result('refused')));
  expect(cause).toMatchObject({ refusalCode: 'sold-out' });
  await until(sagas.signal('trip/room', 'confirmed'));
  expect((await errorOf(until(sagas.result('trip')))).message).toContain("the child 'room'");
});
