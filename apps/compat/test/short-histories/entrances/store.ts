/** The standalone Raft store, with one shard. It has no backup, and its members are fixed. */
import { sleep } from '@ds/clock';
import { openRaftStore } from '@ds/raft-store';
import { DATA, type Entrance } from './entrance.ts';
import { forceGroup, groupsOf } from './groups.ts';

const SHARD = 'orders-0';

export const entrance: Entrance = {
  groups: [DATA],
  hasFixedMembers: true,
  force: (host) => forceGroup(host, SHARD),

  async start(host, options) {
    const { transport, clock, random } = host;
    const groups = groupsOf(host, options);
    const stopping = new AbortController();
    const opening = openRaftStore({
      ...{ transport, clock, random, groups },
      name: 'orders',
      members: options.founders,
      ...options.init,
      encoding: 'text',
      signal: stopping.signal,
      onProblem: (problem) => options.onProblem(problem, DATA),
    });

    // An empty member opens only when the store exists, but its replica reports a status before that.
    const opened = Promise.allSettled([opening]);
    while (groups.status()[SHARD] === undefined) await Promise.race([opening, sleep(clock, 5)]);
    let last = groups.status()[SHARD]!;

    return {
      status: () => (last = groups.status()[SHARD] ?? last),
      write: async (id) => (await opening).put(String(id), ''),
      read: async () => (await (await opening).range({})).entries.map(({ key }) => Number(key)),
      async close() {
        stopping.abort();
        const [outcome] = await opened;
        if (outcome.status === 'fulfilled') await outcome.value.close();
        await groups.close();
        if (outcome.status === 'rejected' && outcome.reason !== stopping.signal.reason) {
          throw outcome.reason;
        }
      },
    };
  },
};
