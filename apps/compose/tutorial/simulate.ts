import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { chaos, World } from '@ds/sim';
import { founders, openNode } from './node.ts';
import type { Payments } from './payments.ts';
import { openWeb } from './web.ts';

const world = new World({ seed: Number(process.argv[2] ?? 1) });
const charged = new Set<string>();
const payments: Payments = {
  charge: async (reference, _amount, card) => card === 'good' && !!charged.add(reference),
  refund: async (reference) => charged.delete(reference),
};
for (const id of founders) {
  world.addNode(id, ({ transport, clock, random, fileSystem }) =>
    openNode({ transport, clock, random }, { fileSystem, bootstrap: true }, payments),
  );
}

const customers = world.addNode('web', async ({ transport, clock, random }) => {
  const { db, sagas } = await openWeb({ transport, clock, random }, founders);
  await db.propose(['saveEvent', { id: 'gig', title: 'Gig', price: 20, seats: 30, holdMs: 9_000 }]);
  chaos(world, { nodes: founders, durationMs: 20_000 }); // crashes, pauses and partitions

  // Of 30 customers, a third pay, a third are declined, and a third walk away.
  const visits = Array.from({ length: 30 }, async (_, n) => {
    await sleep(clock, n * 600);
    const hold = { account: 'ada', id: `${n}` };
    await db.propose(['hold', { ...hold, event: 'gig', seats: 1 }]);
    const card = ['good', 'stolen'][n % 3];
    if (!card) return;
    const run = await sagas.startByName('checkout', hold.id, { hold, card }, { tenant: 'ada' });
    await run.result().catch((error) => assert.equal(error.code, 'SAGA_COMPENSATED'));
  });
  await Promise.all(visits);
  await sleep(clock, 30_000); // until the faults have ended, and the holds have expired

  const sold = (await db.query(['holds', 'ada'])).filter(({ state }) => state === 'sold');
  assert.ok(sold.length > 0);
  assert.deepEqual(new Set(sold.map(({ id }) => id)), charged);
  assert.equal(await db.query(['free', 'gig']), 30 - sold.length);
});
await world.runUntil(() => customers.state === 'running', { withinMs: 600_000 });
await world.close();
console.log('every charge has its seat, and all other seats are free');
