import { systemClock as clock } from '@ds/clock';
import { rateLimit } from '@ds/ratelimit/http';
import { type Request, Router } from 'express';
import { deadline, numberOf, serve } from './http.ts';
import { openTransport, peers } from './network.ts';
import { type Account, plans } from './rules.ts';
import { openWeb } from './web.ts';

await using transport = await openTransport(`web-${crypto.randomUUID()}`);
const web = await openWeb({ transport, clock, random: Math.random }, Object.keys(peers));
const { db, pages, limiter, sagas } = web;
const shop = Router();

shop.post('/accounts', async ({ body }, response) => {
  const account = { id: crypto.randomUUID(), apiKey: crypto.randomUUID(), email: `${body.email}` };
  await db.propose(['register', account], deadline());
  response.send(`${account.apiKey}\n`);
});
shop.get('/events/:id', async ({ params: { id } }, response) => {
  response.json(await pages.fetch(id, (_, load) => db.query(['page', id], load), deadline()));
});
shop.get('/events/:id/free', async ({ params: { id }, signal }, response) => {
  response.type('text/event-stream');
  for await (const free of db.watch(['free', id], { signal })) response.write(`data: ${free}\n\n`);
});

// The routes below need an API key, and count towards the limit of its account's plan.
const accountOf = (request: Request): Account => request.res?.locals.account;
shop.use(async (request, response, next) => {
  response.locals.account = await db.query(['account', request.get('api-key') ?? ''], deadline());
  if (response.locals.account) next();
  else response.sendStatus(401);
});
shop.use(
  rateLimit<Request>(limiter, {
    key: (request) => accountOf(request).id,
    limit: (request) => plans[accountOf(request).plan],
  }),
);

shop.get('/holds', async (request, response) => {
  response.json(await db.query(['holds', accountOf(request).id], deadline()));
});
shop.put('/holds/:id', async (request, response) => {
  const hold = { account: accountOf(request).id, id: request.params.id };
  const input = { ...hold, event: `${request.body.event}`, seats: numberOf(request.body.seats) };
  response.send(`${await db.propose(['hold', input], deadline())}\n`);
});
shop.put('/holds/:id/checkout', async (request, response) => {
  const hold = { account: accountOf(request).id, id: request.params.id };
  // An id starts only one saga, so a checkout must not use it up before the hold exists.
  await db.query(['hold', hold], deadline());
  const input = { hold, card: `${request.body.card}` };
  const options = { tenant: hold.account, ...deadline() };
  const run = await sagas.startByName('checkout', `${hold.account}/${hold.id}`, input, options);
  response.send(`${await run.result(deadline())}\n`);
});
await serve(Number(process.argv[2]), shop, web);
