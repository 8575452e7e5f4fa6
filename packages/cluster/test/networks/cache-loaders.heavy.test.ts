import { onTestFinished } from 'vitest';
// @boundaries-ignore one suite holds for the caches of both packages
import { testLoaders } from '../../../cache/test/conformance/loader-suite.ts';
import { openCache } from '../../src/services.ts';
import { exactly, Network } from './network.ts';

testLoaders(async (options) => {
  const network = new Network(['a'], undefined, { network: { delay: exactly(2) } });
  onTestFinished(() => network[Symbol.asyncDispose]());
  await network.started();

  const processes = [network.at('a'), await network.client('one'), await network.client('other')];
  const opening = processes.map((cluster) => openCache<string>(cluster, 'offers', options));
  return {
    caches: await network.run(Promise.all(opening)),
    after: (ms, act) => network.world.after(ms, act),
    pass: (ms) => network.world.runFor(ms),
  };
});
