import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { sweepValidation } from '@ds/internal/sweep';
import { afterAll } from 'vitest';
import { openMemoryCluster } from '../../src/memory.ts';
import * as services from '../../src/services.ts';

const group = await openMemoryCluster({ members: ['a'], clock: stallFreeClock });
afterAll(() => group.close());
const cluster = group.members.a!;
const POLICY = { limit: 5, per: 'minute' } as const;
// The leader imports its code on first use, which must not count as a call that hangs.
await services.openRateLimiter(cluster, 'first', POLICY);
const close = (service: { close(): unknown }): unknown => service.close();

sweepValidation(services, {
  openQueue: { args: () => [cluster, 'q', {}], close },
  openTopic: { args: () => [cluster, 't', {}] },
  openSagas: { args: () => [cluster, [], {}], close },
  openEventStore: { args: () => [cluster, {}], close },
  openCache: { args: () => [cluster, 'c', {}], close },
  openRateLimiter: { args: () => [cluster, 'l', { ...POLICY }] },
});
