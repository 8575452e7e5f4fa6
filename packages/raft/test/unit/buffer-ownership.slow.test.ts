import { stallFreeClock as clock } from '@ds/internal/stall-free-clock';
import { expect, it } from 'vitest';
import { openMemoryCluster } from '../../src/memory.ts';

it.each([
  ['memory', 16 * 2 ** 20],
  ['the log', 1],
])(
  'a member that was offline gets the original bytes from %s, despite later mutation',
  async (_, maxCacheBytes) => {
    await using cluster = await openMemoryCluster({
      clock,
      apply: (transaction, command) => {
        transaction.put(command.subarray(0, 1), command);
        return command.fill(0xff);
      },
      node: { maxCacheBytes },
    });
    const leader = await cluster.leader();
    const away = [...cluster.nodes.keys()].find((id) => id !== leader.self)!;
    const command = new Uint8Array(100);
    const propose = async (from: number): Promise<void> => {
      const answers = [];
      for (let i = from; i < from + 10; i += 1) {
        answers.push(leader.propose(command.fill(i)));
        command.fill(0xee);
      }
      for (const answer of await Promise.all(answers)) expect(answer).toEqual(command.fill(0xff));
    };
    await propose(0);
    for (const id of cluster.nodes.keys()) if (id !== away) cluster.network.cut(away, id);
    await propose(10);
    await propose(20);
    for (const id of cluster.nodes.keys()) if (id !== away) cluster.network.heal(away, id);
    await cluster.nodes.get(away)!.readIndex();
    const expected = Array.from({ length: 30 }, (_, i) => ({
      key: Uint8Array.of(i),
      value: new Uint8Array(100).fill(i),
    }));
    expect([...cluster.machines.get(away)!.range()]).toEqual(expected);
  },
);

it('a retransmitted entry has its original bytes, even if apply mutated them', async () => {
  await using cluster = await openMemoryCluster({
    clock,
    apply: (transaction, command) => {
      transaction.put(Uint8Array.of(0), command);
      return command.fill(0xff);
    },
  });
  const leader = await cluster.leader();
  await leader.propose(Uint8Array.of(1));
  const away = [...cluster.nodes.keys()].find((id) => id !== leader.self)!;
  const { lastIndex } = leader.status();
  const answer = leader.propose(Uint8Array.of(2));
  // The entry has been sent to both followers and has reached neither.
  while (leader.status().lastIndex === lastIndex) await Promise.resolve();
  expect(leader.status().peers[away]?.nextIndex).toBe(lastIndex + 2);
  cluster.network.cut(leader.self, away);
  await answer;
  cluster.network.heal(leader.self, away);
  await cluster.nodes.get(away)!.readIndex();
  expect(cluster.machines.get(away)!.get(Uint8Array.of(0))).toEqual(Uint8Array.of(2));
});
