/** The settings of what prevents a call: limits, throttles and idempotency keys. */
import { openBroker } from '@ds/broker';
import { sleep } from '@ds/clock';
import { openRateLimiter } from '@ds/cluster/services';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { type AsyncLimiter, Quota } from '@ds/ratelimit';
import { DistributedLimiter, serveLimiters } from '@ds/ratelimit/distributed';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga, throttle } from '@ds/saga';
import type { Entrances, Program } from './entrance.ts';
import { clusterOf } from './topologies.ts';

const RATE = { limit: 3, per: 'day' } as const;

/** Uses the whole limit, and then asks for 2, which each changed limit allows only to a new key. */
function limiterProgram(limiter: Pick<AsyncLimiter, 'decide'>): Program {
  return {
    write: () => limiter.decide('ada', 3),
    read: async () => ((await limiter.decide('ada', 2)).allowed ? 'allowed' : 'denied'),
  };
}

export const LIMITS: Entrances = {
  quota: {
    covers: [],
    stored: 'denied',
    kept: [{ limit: 2 }, { limit: 4 }, { per: 'month' }, { per: 'hour' }],
    open: async ({ own, store, clock }, changed) =>
      limiterProgram(own(new Quota({ ...RATE, store: store(), clock, ...changed }))),
  },
  'distributed limiter': {
    covers: [],
    stored: 'denied',
    kept: [{ limit: 2 }, { limit: 4 }, { burst: 2 }, { maxKeys: 10 }, { newOwner: 'empty' }],
    async open({ own, join, server, ports }, changed) {
      const view = new HashRing({ epoch: 1, nodes: ['owner'] });
      await server('owner', (transport) => serveLimiters({ ...ports, transport, view }));
      const options = { ...RATE, ...ports, name: 'api', transport: join('web'), view };
      return limiterProgram(own(new DistributedLimiter({ ...options, ...changed })));
    },
  },
  'limiter of a cluster': {
    covers: ['openRateLimiter'],
    stored: 'denied',
    kept: [{ limit: 2 }, { limit: 4 }, { burst: 2 }, { blockMs: 1_000 }, { maxKeys: 10 }],
    open: async (host, changed) =>
      limiterProgram(await openRateLimiter(await clusterOf(host), 'api', { ...RATE, ...changed })),
  },
  'block in a cluster': {
    covers: [],
    stored: 'denied',
    kept: [{ limit: 2 }, { per: 'hour' }, { algorithm: 'sliding-window' }],
    async open(host, changed) {
      const limiter = await openRateLimiter(await clusterOf(host), 'api', { ...RATE, ...changed });
      return { ...limiterProgram(limiter), write: () => limiter.block('ada', 3_600_000) };
    },
  },

  'rate limit of a queue': {
    covers: [],
    stored: 0,
    kept: [{ max: 1 }, { perMs: 3_600_000 }, { perMs: 7 * 86_400_000 }],
    async open({ own, store, clock, ports }, changed) {
      const journal = own(await openJournal({ store: store(), clock }));
      const broker = own(await openBroker({ journal, ...ports }));
      const rateLimit = { max: 2, perMs: 86_400_000, ...changed };
      const queue = await broker.queue('mails', { rateLimit });
      const deliveriesOfTwo = async (): Promise<number> => {
        let deliveries = 0;
        queue.work(() => void (deliveries += 1));
        await queue.addMany([{ data: 1 }, { data: 2 }]);
        await sleep(clock, 1_000);
        return deliveries;
      };
      return { write: deliveriesOfTwo, read: deliveriesOfTwo };
    },
  },
  'throttle of a saga': {
    covers: [],
    stored: 0,
    kept: [{ limit: 1 }, { limit: 1, per: undefined, windowMs: 86_400_000 }],
    async open({ own, store, clock, ports }, changed) {
      let calls = 0;
      const vendor = throttle('vendor', { limit: 2, per: 'day', ...changed });
      const order = saga('order', (context) =>
        context.step('call', { throttle: vendor, run: () => (calls += 1) }),
      );
      const sagas = own(await openSagas({ store: store(), sagas: [order], ...ports }));
      const callsOf = async (...ids: string[]): Promise<number> => {
        for (const id of ids) await sagas.start(order, id);
        await sleep(clock, 5_000);
        return calls;
      };
      return { write: () => callsOf('1', '2'), read: () => callsOf('3') };
    },
  },
  'idempotent calls': {
    covers: [],
    stored: 'first',
    kept: [{ retentionMs: 3_600_000 }, { retentionMs: 30 * 86_400_000 }],
    async open({ store, clock }, changed) {
      const calls = new IdempotentCalls({ store: store(), prefix: 'charges/', clock, ...changed });
      return {
        write: () => calls.run('order', () => 'first'),
        read: () => calls.run('order', () => 'second'),
      };
    },
  },
};
