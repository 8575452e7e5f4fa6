import { setImmediate as endOfTurn } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { ScriptRunner, type Step } from '../../src/redis/client.ts';
import { ServerHealth } from '../../src/redis/server-health.ts';
import { Shards } from '../../src/redis/shards.ts';
import { TimeoutGuard } from '../../src/timeout-guard.ts';

/** `scripts` has the keys of each script that was sent. The server answers when the test says so. */
function slowServer() {
  const clock = new ManualClock();
  const scripts: string[] = [];
  const answers: (() => void)[] = [];
  const evalsha = (_: string, count: number, ...rest: string[]) => {
    scripts.push(rest.slice(0, count).join(''));
    return new Promise((resolve) => answers.push(() => resolve(Array(count).fill(1))));
  };
  const client = { evalsha, eval: evalsha };
  const shards = new Shards(client, () => new TimeoutGuard(clock, 1_000, 1_000));
  const runner = new ScriptRunner(
    { client, shards, health: new ServerHealth(clock, undefined) },
    '',
  );
  const step = (key: string): Step => ({ key, change: 1, how: 'take', limit: 5, capacity: 5 });

  /** As a request in a task of its own does, it lets all microtasks run. */
  async function request(key: string): Promise<void> {
    void runner.run(step(key));
    await new Promise((resolve) => process.nextTick(resolve));
  }
  return { scripts, answers, runner, step, request };
}

it('a lone call is sent without waiting, and the further calls of its turn share a script', async () => {
  const { scripts, request } = slowServer();
  for (const key of 'abcd') await request(key);
  expect(scripts).toEqual(['a']);
  await endOfTurn();
  expect(scripts).toEqual(['a', 'bcd']);
});

it('calls do not wait for the end of the turn once the server has answered', async () => {
  const { scripts, answers, request } = slowServer();
  for (const key of 'abc') await request(key);
  answers[0]!();
  await new Promise((resolve) => process.nextTick(resolve));
  await new Promise((resolve) => process.nextTick(resolve));
  expect(scripts).toEqual(['a', 'bc']);
});

it('a refund that is sent despite an outage does not overtake waiting calls', async () => {
  const { scripts, runner, step, request } = slowServer();
  for (const key of 'ab') await request(key);
  runner.sendAnyway(step('r'));
  expect(scripts).toEqual(['a', 'b', 'r']);
});
