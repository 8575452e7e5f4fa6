import { openMemoryGroup } from '@ds/raft/memory';
import { openMemorySagas } from '@ds/saga';
import { checkoutSaga } from './checkout.ts';
import { testPayments } from './payments.ts';
import { rules } from './rules.ts';

await using group = await openMemoryGroup(rules);
const db = await group.leader();
const checkout = checkoutSaga(db, testPayments);
await using sagas = await openMemorySagas({ sagas: [checkout] });
await db.propose(['saveEvent', { id: 'gig', title: 'Gig', price: 20, seats: 10, holdMs: 60_000 }]);

for (const card of ['good', 'stolen']) {
  const hold = { account: 'ada', id: card };
  await db.propose(['hold', { ...hold, event: 'gig', seats: 2 }]);
  const run = await sagas.start(checkout, card, { hold, card });
  console.log(await run.result().catch((error) => error.cause.message));
  console.log(await db.query(['free', 'gig']), 'free');
}
