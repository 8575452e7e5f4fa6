import { describe, expect, it } from 'vitest';
import { type Sagas, saga } from '../../src/index.ts';
import { deployment } from './limit-deployment.ts';

/** Each row has the calls that fail at first, and the calls that its action must cause. */
const ACTIONS: [string, string[], (client: Sagas) => Promise<void>, string[]][] = [
  ['retry of a step', ['ship'], (client) => client.retry('o'), ['ship', 'mail']],
  ['skip', ['ship'], (client) => client.skip('o', 'ship'), ['mail']],
  ['retry of a compensation', ['check', 'release'], (client) => client.retry('o'), ['release']],
  ['cancel', ['wait'], (client) => client.cancel('o'), ['release']],
];

describe.each([
  ['before', 0],
  ['after', 60_000],
])("%s the others notice an owner's crash,", (_, delayMs) => {
  it.each(ACTIONS)(
    "a client's %s runs steps that have one attempt",
    async (_, fails, act, expected) => {
      const { open, until, clock, crash } = await deployment('shared');
      const failing = new Set(fails);
      const calls: string[] = [];
      const call = (name: string) => (): void => {
        calls.push(name);
        if (failing.has(name)) throw new Error(`${name} is down`);
      };
      const once = (name: string) => ({ run: call(name), retry: { attempts: 1 } });
      const order = saga('order', async (ctx) => {
        await ctx.step('reserve', { ...once('reserve'), compensate: call('release') });
        await ctx.step('check', once('check'));
        if (fails.includes('wait')) await ctx.receive('paid');
        await ctx.pivot('charge', once('charge'));
        for (const name of ['ship', 'mail']) await ctx.step(name, once(name));
      });
      const [owner, , client] = [await open([order]), await open([order]), await open([])];
      await until(owner.start(order, 'o'));
      await clock.run(600_000);
      await crash(owner);
      await clock.run(delayMs);

      failing.clear();
      calls.length = 0;
      await until(act(client));
      await clock.run(60_000);
      expect(calls).toEqual(expected);
      expect((await until(client.describe('o'))).state).toBe('ended');
    },
  );
});

it.each([
  ['is closing', 1],
  ['has crashed', 2],
])("a client's retry of a stuck step whose owner %s leads to %i calls", async (how, expected) => {
  const { open, until, clock, crash, sleep } = await deployment('shared');
  let calls = 0;
  const run = () => sleep(++calls === 1 ? 600_000 : 0);
  const job = saga('job', (ctx) =>
    ctx.step('upload', { run, timeoutMs: 10_000, retry: { attempts: 1 } }),
  );
  const [owner, , client] = [await open([job]), await open([job]), await open([])];
  await until(owner.start(job, 'j'));
  await clock.run(25_000);
  if (how === 'is closing') void owner.close({ graceMs: 600_000 });
  else await crash(owner);
  await clock.run(30_000);

  await until(client.retry('j'));
  await clock.run(30_000);
  expect(calls).toBe(expected);
});
