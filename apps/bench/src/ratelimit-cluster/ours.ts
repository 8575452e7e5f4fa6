/** `DistributedLimiter` over IPC: each worker owns a quarter of the keys, and leases their tokens. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HashRing } from '@ds/hashring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openProcessTransport, ProcessRelay } from '@ds/transport/processes';
import { ownVersion } from '../contender.ts';
import { LIMIT, run, WINDOW_MS, WORKERS } from './load.ts';

await run({
  about: {
    name: '@ds/ratelimit',
    version: ownVersion('@ds/ratelimit'),
    configuration: 'DistributedLimiter on @ds/transport/processes, without a fallback',
  },
  primary() {
    const relay = new ProcessRelay();
    return (worker) => relay.add(worker);
  },
  async worker(self) {
    const transport = await openProcessTransport({ self });
    const view = new HashRing({ epoch: 1, nodes: WORKERS });
    // With the default fallback, decisions that never reached an owner would count too.
    const policy = { limit: LIMIT, windowMs: WINDOW_MS, whenUnavailable: 'deny' } as const;
    const limiter = new DistributedLimiter({ transport, view, ...policy });
    while ([...transport.peers()].length < WORKERS.length - 1) await sleep(10);
    // An owner that has just started grants nothing for one lease.
    await Promise.all(Array.from({ length: 100 }, (_, i) => limiter.decide(`start:${i}`)));
    return async (key) => {
      if (!(await limiter.decide(key)).allowed) throw new Error(`${key} was denied`);
    };
  },
});
