/** A transport that closes under a program stops its Raft groups, and throws from no timer. */
import { World } from '@ds/sim';
import { expect, it } from 'vitest';
import { entrance as cluster } from './entrances/cluster.ts';
import { DATA, type Program } from './entrances/entrance.ts';
import { entrance as groups } from './entrances/groups.ts';
import { entrance as member } from './entrances/member.ts';
import { entrance as ring } from './entrances/ring.ts';
import { entrance as store } from './entrances/store.ts';

it.each(Object.entries({ member, ring, groups, store, cluster }))(
  'a node that waits for its group stops when its transport closes (%s)',
  async (_name, entrance) => {
    const world = new World({ seed: 1 });
    try {
      let program: Program | undefined;
      let closeTransport: (() => Promise<void>) | undefined;
      world.addNode('a', async (host) => {
        closeTransport = () => host.transport.close();
        const options = { founders: ['a', 'b', 'c'], init: { bootstrap: true }, onProblem() {} };
        program = await entrance.start(host, options);
      });
      await world.runUntil(() => program !== undefined, { withinMs: 10_000 });

      void closeTransport!();
      await world.runFor(15_000);
      for (const group of entrance.groups) expect(program!.status(group).state).not.toBe('open');
      // A ring closes itself with its transport.
      if (entrance !== ring) expect(program!.status(DATA).problem).toContain('is closed');

      let isClosed = false;
      void program!.close().then(() => (isClosed = true));
      await world.runUntil(() => isClosed, { withinMs: 60_000 });
    } finally {
      world.crash('a');
      await world.close();
    }
  },
);
