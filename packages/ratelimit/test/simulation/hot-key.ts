/** Measures the message cost of a key that all nodes use continuously. */
import { World } from '@ds/sim';
import { DistributedLimiter } from '../../src/distributed.ts';

const NODES = ['a', 'b', 'c', 'd'];

/** @param demand the request rate as a multiple of the limit */
export async function askAll(demand: number): Promise<{
  readonly decisions: number;
  readonly allowed: number;
  readonly messages: number;
  readonly limit: number;
}> {
  const world = new World({ seed: 1, network: { delay: { kind: 'constant', ms: 1 } } });
  const [limit, lastMs] = [10_000, 10_000];
  const limiters: DistributedLimiter[] = [];
  let [decisions, allowed] = [0, 0];
  const count = ({ allowed: isAllowed }: { readonly allowed: boolean }): void => {
    decisions += 1;
    if (isAllowed) allowed += 1;
  };
  for (const id of NODES) {
    world.addNode(id, ({ transport, clock, random }) => {
      const ownerOf = () => ({ node: 'a', epoch: 1 });
      const options = { limit, per: 'second', transport, clock, random, ownerOf } as const;
      const limiter = new DistributedLimiter({ name: 'api', ...options, whenUnavailable: 'deny' });
      limiters.push(limiter);
      let asked = 0;
      const ask = (): void => {
        const due = (world.now * limit * demand) / 1_000 / NODES.length;
        for (; asked < due; asked += 1) {
          const decision = limiter.decide('hot');
          if ('then' in decision) void decision.then(count);
          else count(decision);
        }
        if (world.now < lastMs) clock.setTimer(1, ask);
      };
      ask();
    });
  }
  await world.runFor(lastMs + 2_000);
  const messages = limiters.reduce((sum, each) => sum + each.status().messagesSent, 0);
  await world.close();
  return { decisions, allowed, messages, limit: (limit * lastMs) / 1_000 };
}
