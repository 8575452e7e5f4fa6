import { onTestFinished } from 'vitest';
// @boundaries-ignore one suite holds for the limiters of both packages
import { testLogins } from '../../../ratelimit/test/conformance/login-suite.ts';
// @boundaries-ignore one suite holds for the limiters of both packages
import {
  type OutageRig,
  testBlocksInOutages,
  testOutages,
} from '../../../ratelimit/test/conformance/outage-suite.ts';
import { openRateLimiter, type SharedLimiterOptions } from '../../src/services.ts';
import { exactly, Network } from './network.ts';

async function open(policy: SharedLimiterOptions): Promise<OutageRig> {
  const network = new Network(['a'], undefined, { network: { detect: exactly(600_000) } });
  onTestFinished(() => network[Symbol.asyncDispose]());
  await network.started();
  const client = await network.client('client');
  return {
    limiter: await network.run(
      openRateLimiter(client, 'api', { ...policy, whenUnavailable: 'local' }),
    ),
    run: (call) => network.run(call),
    stall: () => network.world.pause('a'),
    resume: () => network.world.resume('a'),
    pass: (ms) => network.world.runFor(ms),
  };
}

testLogins(open);
testOutages(open);
testBlocksInOutages(open);
