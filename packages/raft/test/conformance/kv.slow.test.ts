import { stallFreeClock as clock } from '@ds/internal/stall-free-clock';
import { connectKv, type Kv, serveKv } from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, it } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openRaftNode } from '../../src/index.ts';
import { raftKvGuarantees } from '../../src/internal.ts';
import { createRaftKv } from '../../src/kv.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

const MEMBERS = ['a', 'b', 'c'];
const MESSAGE_BYTES = 2 ** 18;

/** Three members, of which the first is a follower or the leader. */
async function openGroup(first: 'leader' | 'follower', namespace: string) {
  const network = new MemoryNetwork({ maxMessageBytes: MESSAGE_BYTES });
  const members = await Promise.all(
    MEMBERS.map(async (self) => {
      const transport = network.join(self);
      const machine = await openCoordinationMachine({ store: new MemoryStore() });
      const node = await openRaftNode({
        self,
        members: MEMBERS,
        bootstrap: true,
        clusterId: 'kv',
        transport,
        machine,
        clock,
        log: new MemoryRaftLog(),
        electionTimeoutMs: 250,
        heartbeatIntervalMs: 25,
        onProblem: () => {},
      });
      const kv = createRaftKv({ node, machine, transport, clock, namespace, timeoutMs: 1_500 });
      return { self, node, kv };
    }),
  );
  const settle = async () => void (await Promise.all(members.map(({ node }) => node.readIndex())));
  await settle();
  const chosen = members.find(({ node }) => node.status().role === first) ?? members[0]!;
  const others = members.filter((member) => member !== chosen);
  return {
    kv: chosen.kv,
    others: others.map(({ kv }) => kv),
    settle,
    async partition() {
      for (const { self } of others) network.cut(chosen.self, self);
      await Promise.all(others.map(({ node }) => node.readIndex()));
      return async () => {
        for (const { self } of others) network.heal(chosen.self, self);
        await settle();
      };
    },
    async close() {
      for (const { kv } of members) await kv.close();
      for (const { node } of members) await node.close({ transfer: false });
    },
  };
}

kvConformance({ describe, it }, 'Raft, on the leader', {
  guarantees: raftKvGuarantees(MESSAGE_BYTES),
  open: () => openGroup('leader', ''),
});

kvConformance({ describe, it }, 'Raft in a namespace, through connectKv and a follower', {
  guarantees: raftKvGuarantees(MESSAGE_BYTES, 'app/'),
  async open() {
    const group = await openGroup('follower', 'app/');
    const network = new MemoryNetwork();
    const server = serveKv(group.kv, { transport: network.join('server'), clock });
    const kv: Kv = await connectKv({
      transport: network.join('client'),
      servers: ['server'],
      clock,
    });
    const close = async () => {
      await kv.close();
      server.close();
      await group.close();
    };
    return { ...group, kv, close };
  },
});
