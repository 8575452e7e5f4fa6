import { systemClock as clock } from '@ds/clock';
import { Router } from 'express';
import { deadline, numberOf, serve } from './http.ts';
import { openTransport } from './network.ts';
import { openNode } from './node.ts';
import { testPayments } from './payments.ts';

const self = process.argv[2] ?? 'a';
const port = Number(process.argv[3]);
// The second flag is only for the first start after a restore.
const bootstrap =
  process.argv.includes('--init') || (process.argv.includes('--init-ring') && 'ring');

await using transport = await openTransport(self, { port });
const host = { address: `ws://127.0.0.1:${port}`, bootstrap } as const;
const node = await openNode({ transport, clock, random: Math.random }, host, testPayments);
const { ring, db, journal, pages } = node;

const admin = Router();
admin.put('/events/:id', async ({ params: { id }, body }, response) => {
  const numbers = { price: numberOf(body.price), seats: numberOf(body.seats), holdMs: 600_000 };
  const event = { id, title: `${body.title}`, ...numbers };
  await db.propose(['saveEvent', event], deadline());
  await pages.delete(id, deadline());
  response.send('saved\n');
});
admin.post('/upgrade/:email', async ({ params }, response) => {
  await db.propose(['upgrade', params.email], deadline());
  response.send('upgraded\n');
});
admin.get('/members', async (_request, response) => {
  await Promise.all([db.readIndex(deadline()), journal.member.readIndex(deadline())]);
  response.send(`${db.status().members.toSorted()}\n`);
});
admin.post('/retire/:id', async ({ params }, response) => {
  await ring.remove(params.id);
  response.send(`${params.id} may be stopped\n`);
});
await serve(port + 1_000, admin, node);
