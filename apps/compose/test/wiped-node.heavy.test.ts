import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { openNode, type ShopNode } from '../src/node.ts';
import { NODES } from '../src/rules.ts';
import { runUntilSettled } from '../src/simulated.ts';

it('a wiped node says what is wrong, and joins again if the operator does what it says', async () => {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const alerts: string[] = [];
  const program = (bootstrap: boolean) => (host: NodeEnvironment) => {
    const onProblem = (problem: string) => alerts.push(`${host.self}: ${problem}`);
    return openNode({ ...host, directory: 'data', bootstrap, onProblem }).catch((error) => error);
  };
  async function opened(id: string): Promise<ShopNode> {
    await world.runUntil(() => world.node(id).state === 'running', { withinMs: 60_000 });
    return world.node<ShopNode>(id).handle;
  }
  function wipe(id: string): void {
    world.crash(id, { disk: 'lost' });
    world.restart(id, program(false));
  }

  const [wiped, other] = NODES as [string, string];
  for (const id of NODES) world.addNode(id, program(true));
  const { stock, ring } = await opened(other);
  await runUntilSettled(world, stock.propose(['increment', 'tea']));

  wipe(wiped);
  await world.runFor(12_000);
  const ofWiped = alerts.filter((alert) => alert.startsWith(`${wiped}: `));
  expect(ofWiped).toContainEqual(expect.stringContaining('See "Replace a lost disk"'));

  await runUntilSettled(world, ring.remove(wiped));
  expect(String(await opened(wiped))).toMatch(
    /was removed from the ring.*empty all its directories/,
  );

  wipe(wiped);
  expect(await runUntilSettled(world, (await opened(wiped)).stock.query('tea'))).toBe(1);
});
