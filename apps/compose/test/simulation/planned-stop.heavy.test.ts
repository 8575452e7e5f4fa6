/** A node of the tutorial stops within the tutorial's deadline, while the payment provider is slow. */
import { deadline, sleep } from '@ds/clock';
import { World } from '@ds/sim';
import { expect, it, onTestFinished, vi } from 'vitest';
import { closeMs } from '../../tutorial/http.ts';
import { founders, openNode } from '../../tutorial/node.ts';
import type { Payments } from '../../tutorial/payments.ts';
import { openWeb } from '../../tutorial/web.ts';

const CHECKOUTS = 24;
/** Within the timeout of the step, and above the `graceMs` of the sagas. */
const CHARGE_MS = 6_000;

it.each([
  { disks: 'fast', slowdown: 1, slackMs: 1_000 },
  { disks: 'slow', slowdown: 200, slackMs: 6_000 },
])('on $disks disks, a planned stop is no crash', async ({ slowdown, slackMs }) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close().finally(() => warn.mockRestore()));

  const closes: unknown[] = [];
  const charging: string[] = [];
  for (const id of founders) {
    world.addNode(id, async ({ transport, clock, random, fileSystem }) => {
      const payments: Payments = {
        async charge(_reference, _amount, _card, signal) {
          charging.push(id);
          await sleep(clock, CHARGE_MS, signal);
          return true;
        },
        refund: async () => {},
      };
      const host = { fileSystem, bootstrap: true };
      const node = await openNode({ transport, clock, random }, host, payments);
      return {
        async stop() {
          using limit = deadline(clock, closeMs);
          await node.close({ signal: limit.signal }).then(
            () => closes.push(limit.signal.aborted ? 'cut short' : 'closed'),
            (error) => closes.push(error.code),
          );
        },
      };
    });
  }

  const waitsMs: number[] = [];
  world.addNode('web', async ({ transport, clock, random }) => {
    const { db, sagas } = await openWeb({ transport, clock, random }, founders);
    const gig = { id: 'gig', title: 'Gig', price: 20, seats: CHECKOUTS, holdMs: 600_000 };
    await db.propose(['saveEvent', gig]);
    for (const id of founders) world.node(id).disk.configure({ slowdown });

    const visits = Array.from({ length: CHECKOUTS }, async (_, n) => {
      await sleep(clock, n * 100);
      const hold = { account: 'ada', id: `${n}` };
      await db.propose(['hold', { ...hold, event: 'gig', seats: 1 }]);
      const startMs = clock.monotonic();
      const run = await sagas.startByName('checkout', hold.id, { hold, card: 'good' });
      await run.result();
      waitsMs.push(clock.monotonic() - startMs);
    });
    await Promise.all(visits);
  });

  await world.runUntil(() => charging.length === CHECKOUTS, { withinMs: 60_000 });
  await world.stop(charging.at(-1)!);
  await world.runUntil(() => waitsMs.length === CHECKOUTS, { withinMs: 60_000 });

  expect(closes).toEqual(['closed']);
  expect(charging.length, 'the stop has interrupted a charge').toBeGreaterThan(CHECKOUTS);
  // A charge may run twice, but none waits for the end of a lease.
  expect(Math.max(...waitsMs)).toBeLessThan(2 * CHARGE_MS + slackMs);
});
