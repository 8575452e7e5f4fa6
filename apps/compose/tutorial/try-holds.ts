import { openMemoryGroup } from '@ds/raft/memory';
import { rules } from './rules.ts';

await using group = await openMemoryGroup(rules);
const db = await group.leader();
await db.propose(['saveEvent', { id: 'gig', title: 'Gig', price: 20, seats: 10, holdMs: 2_000 }]);
await db.propose(['hold', { account: 'ada', id: '1', event: 'gig', seats: 4 }]);

for await (const free of db.watch(['free', 'gig'])) {
  console.log(free, 'free');
  if (free === 10) break;
}
