/** Runs the bank on three simulated nodes, in virtual time. A seed gives the same run anywhere. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openSimulatedMember } from '@ds/cluster/sim';
import { explore, World } from '@ds/sim';
import { type Bank, OPENING_BALANCE, openBank } from '../src/bank.ts';

const MEMBERS = ['a', 'b', 'c'];
const TRANSFERS = 6;
const PATIENT = { withinMs: 120_000 };

/** Advances virtual time until `call` succeeds on a node. Like a client, it repeats a failed call. */
async function request<T>(world: World, id: string, call: (bank: Bank) => Promise<T>): Promise<T> {
  const node = world.node<Bank>(id);
  await world.runUntil(() => node.state === 'running', PATIENT);
  for (let attempt = 1; ; attempt += 1) {
    let result: PromiseSettledResult<T> | undefined;
    void Promise.allSettled([call(node.handle)]).then(([settled]) => (result = settled));
    await world.runUntil(() => result !== undefined, PATIENT);
    if (result?.status === 'fulfilled') return result.value;
    if (attempt === 5) throw result?.reason;
  }
}

async function scenario(seed: number): Promise<void> {
  const world = new World({ seed });
  const random = world.fork('faults');
  for (const id of MEMBERS) {
    world.addNode(id, async (node) =>
      openBank(
        await openSimulatedMember(node, { members: MEMBERS, bootstrap: true, onProblem: () => {} }),
      ),
    );
  }

  for (let round = 0; round < TRANSFERS; round += 1) {
    const transfer = { id: `t${round}`, from: 'ada', to: 'bob', amount: 10 };
    const [victim, survivor] = [MEMBERS[round % 3]!, MEMBERS[(round + 1) % 3]!];
    // The power fails at a random moment of the transfer, so its caller never learns the outcome.
    await request(
      world,
      victim,
      async (bank) => void Promise.allSettled([bank.transfer(transfer)]),
    );
    await world.runFor(random() * 100);
    world.crash(victim);
    assert.equal(await request(world, survivor, (bank) => bank.transfer(transfer)), 'paid');
    world.restart(victim);
  }

  const moved = 10 * TRANSFERS;
  for (const id of MEMBERS) {
    assert.equal(await request(world, id, (bank) => bank.balance('ada')), OPENING_BALANCE - moved);
    assert.equal(await request(world, id, (bank) => bank.balance('bob')), OPENING_BALANCE + moved);
  }
  await world.runFor(10_000);
  const { waiting } = await request(world, 'a', (bank) => bank.receipts.counts());
  assert.equal(waiting, TRANSFERS);
  await world.close();
}

test('a transfer that is repeated after a crash is applied once, with one receipt', async () => {
  await explore({ seeds: 5, scenario, environment: process.env });
});
