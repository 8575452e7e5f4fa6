/** Two nodes in real processes, and web clients with a WebSocket transport each. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { HashRing } from '@ds/hashring';
import { openWebSocketTransport } from '@ds/transport-ws';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
import { DistributedLimiter } from '../../src/distributed.ts';

const PROGRAM = new URL('./node-program.ts', import.meta.url);
const HOOKS = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url);
const SIZES = [1, 10, 50];

it("an owner's kill -9 gives 1, 10 and 50 web clients one more burst, and no error", async () => {
  const ports = { a: await freePort(), b: await freePort() };
  const [a, b] = Object.entries(ports).map(([id, port]) => {
    const child = fork(PROGRAM, [id, String(port)], {
      execArgv: ['--conditions=@ds/source', '--import', HOOKS.href],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  });
  await Promise.all([once(a!, 'message'), once(b!, 'message')]);

  let ring = new HashRing({ epoch: 1, nodes: ['a'] });
  a!.send({ epoch: 1, nodes: ['a'] });
  await once(a!, 'message');
  const peers = { a: `ws://127.0.0.1:${ports.a}`, b: `ws://127.0.0.1:${ports.b}` };
  const limiters = await Promise.all(
    Array.from({ length: Math.max(...SIZES) }, async (_, nth) => {
      const transport = await openWebSocketTransport({
        self: `web-${nth}`,
        peers,
        key: new Uint8Array(32).fill(7),
        onProblem() {},
      });
      const policy = { name: 'api', limit: 20, per: 'month', timeoutMs: 60_000 } as const;
      const limiter = new DistributedLimiter({ ...policy, transport, view: () => ring });
      onTestFinished(() => limiter.close().then(() => transport.close()));
      return limiter;
    }),
  );

  /** Each number of clients has a key of its own, for which it makes 100 calls. */
  const flood = () =>
    Promise.all(
      SIZES.map(async (size) => {
        const calls = Array.from({ length: 100 }, (_, nth) =>
          limiters[nth % size]!.decide(`key ${size}`),
        );
        return (await Promise.all(calls)).filter(({ allowed }) => allowed).length;
      }),
    );
  const expectOneBurst = (counts: number[]) => {
    // A client may still hold a few tokens that it has fetched ahead.
    for (const count of counts) expect(count).toBeGreaterThanOrEqual(10);
    return counts;
  };

  const before = expectOneBurst(await flood());
  a!.kill('SIGKILL');
  await once(a!, 'exit');
  // A cached denial needs no owner, so these calls are for keys that have none.
  const waiting = limiters.map((limiter, nth) => limiter.decide(`new ${nth}`));
  ring = new HashRing({ epoch: 2, nodes: ['b'] });
  b!.send({ epoch: 2, nodes: ['b'] });
  expect((await Promise.all(waiting)).every(({ allowed }) => allowed)).toBe(true);

  const after = expectOneBurst(await flood());
  for (const [at, count] of after.entries()) expect(before[at]! + count).toBeLessThanOrEqual(40);
}, 180_000);
