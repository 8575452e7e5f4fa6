import { World } from '@ds/sim';
import { expect, it } from 'vitest';
import { type Gossip, openGossip } from '../../src/index.ts';

const IDS = ['a', 'b', 'c', 'd', 'e'];

it.each(
  (['lan', 'wan'] as const).flatMap((preset) => [220, 400, 600].map((ms) => [preset, ms] as const)),
)(
  'with %s, a round trip of %i ms causes no suspicion, and a crash is detected',
  async (preset, ms) => {
    const world = new World({ seed: 1, network: { delay: { kind: 'constant', ms: ms / 2 } } });
    const suspected = new Set<string>();
    for (const id of IDS) {
      world.addNode(id, async ({ transport, clock, random }) => {
        const ports = { transport, clock, random };
        const gossip = await openGossip({ cluster: 'shop', seeds: ['a'], preset, ...ports });
        gossip.onChange(({ member }) => member.state === 'alive' || suspected.add(member.id));
        return gossip;
      });
    }
    const sizes = (ids: string[]) =>
      ids.map((id) => world.node<Gossip>(id).handle.members().length);
    await world.runFor(60_000);
    expect([sizes(IDS), [...suspected]]).toEqual([[5, 5, 5, 5, 5], []]);
    world.crash('e');
    await world.runFor(preset === 'lan' ? 20_000 : 90_000);
    expect([sizes(IDS.slice(0, 4)), [...suspected]]).toEqual([[4, 4, 4, 4], ['e']]);
    await world.close();
  },
);
