import { expect, it } from 'vitest';
import { openManualCluster } from '../manual-cluster.ts';

it.each(['cluster-hosts', 'raft.space'])('an application can use the channel %s', async (name) => {
  const { group, a, pass } = await openManualCluster({ members: ['a', 'b'] });
  const received: string[] = [];
  group.members.b!.transport.channel(name, String).onMessage((_, text) => received.push(text));
  a.transport.channel(name, String).send('b', 'hello');
  await pass(100);
  expect(received).toEqual(['hello']);
});
