/** What a server stores when limits vary: labels, the paces of buckets, and blocks that periods share. */
import type { SharedLimiter } from '@ds/ratelimit';
import { CENTURY_MS, defineFormat, type Format } from './format.ts';

interface Policy {
  readonly name: string;
  readonly limit: number;
  readonly windowMs: number;
  readonly algorithm?: 'sliding-window';
}

interface Server {
  open(policy: Policy): Promise<Omit<SharedLimiter, 'status'>>;
  close(): unknown;
}

const POLICY = { name: 'plans', windowMs: CENTURY_MS };

export function limiterPlansFormat<Context>(
  name: string,
  connect: (directory: string, context: Context) => Promise<Server>,
): Format<Context> {
  // Only the stored label leads a limiter with another limit to the counts.
  const reopen = (server: Server) => server.open({ ...POLICY, limit: 3 });
  return defineFormat({
    name,
    open: connect,
    async fill(server) {
      const bucket = await server.open({ ...POLICY, limit: 1 });
      const window = await server.open({ ...POLICY, limit: 1, algorithm: 'sliding-window' });
      await bucket.decide('upgraded', { limit: 2, burst: 20, cost: 9 });
      await window.block('blocked', CENTURY_MS);
      await bucket.block('pardoned', CENTURY_MS);
      await window.reset('pardoned');
    },
    async read(server) {
      const bucket = await reopen(server);
      const { remaining, resetAfterMs } = await bucket.peek('upgraded', { limit: 20, cost: 0 });
      return {
        remaining,
        // It follows from the stored pace.
        refillCenturies: Math.ceil(resetAfterMs / CENTURY_MS),
        isBlocked: !(await bucket.peek('blocked')).allowed,
        isPardoned: (await bucket.peek('pardoned')).allowed,
      };
    },
    async update(server, before) {
      await (await reopen(server)).reset('blocked');
      return { ...before, isBlocked: false };
    },
  });
}
