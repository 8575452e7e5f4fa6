/** Load shedding in front of real servers, over real sockets. */
import { connect as connectHttp2, constants } from 'node:http2';
import { connect } from 'node:net';
import express from 'express';
import fastify from 'fastify';
import { type Context, Hono } from 'hono';
import { describe, expect, it } from 'vitest';
import {
  type ShedOptions,
  shedLoad,
  shedLoadFastify,
  shedLoadFetch,
  shedLoadHono,
} from '../../src/http.ts';
import { ConcurrencyLimiter, type Priority } from '../../src/index.ts';
import { closing, listen, listenFetch } from '../servers.ts';

/** Work that the test completes manually. */
class Work {
  readonly #waiting: ((status: number) => void)[] = [];
  get begun(): number {
    return this.#waiting.length;
  }
  do(): Promise<number> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
  end(status = 200): void {
    this.#waiting.shift()!(status);
  }
}

type Start = (limiter: ConcurrencyLimiter, work: Work) => Promise<string>;

const priorityOf = (given: unknown): Priority => (given as Priority | undefined) ?? 'normal';
const ofWeb: ShedOptions<Request> = {
  priority: ({ headers }) => priorityOf(headers.get('x-priority') ?? undefined),
};

const servers: Readonly<Record<string, Start>> = {
  'node:http': (limiter, work) => {
    const shed = shedLoad(limiter, { priority: (r) => priorityOf(r.headers['x-priority']) });
    return listen((request, response) =>
      shed(request, response, async () => {
        response.statusCode = await work.do();
        response.end('served');
      }),
    );
  },
  Express: (limiter, work) => {
    const priority = { priority: (r: express.Request) => priorityOf(r.headers['x-priority']) };
    const app = express().use(shedLoad(limiter, priority));
    return listen(
      app.get('/', async (_, response) => void response.status(await work.do()).send('served')),
    );
  },
  Fastify: async (limiter, work) => {
    const app = fastify();
    const priority = (r: { raw: { headers: object } }) =>
      priorityOf((r.raw.headers as Record<string, string>)['x-priority']);
    app.addHook('onRequest', shedLoadFastify(limiter, { priority }));
    app.get('/', async (_, reply) => reply.code(await work.do()).send('served'));
    closing.push(() => app.close());
    return app.listen({ host: '127.0.0.1', port: 0 });
  },
  'a fetch handler': (limiter, work) => {
    const serve = async () => new Response('served', { status: await work.do() });
    return listenFetch(shedLoadFetch(serve, limiter, ofWeb));
  },
  Hono: (limiter, work) => {
    const app = new Hono();
    app.use(shedLoadHono(limiter, { priority: ({ req }: Context) => ofWeb.priority!(req.raw) }));
    app.get('/', async (context) => context.text('served', (await work.do()) as 200));
    return listenFetch(app.fetch);
  },
};

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 2));
}

describe.each(Object.entries(servers))('in front of %s', (_, start) => {
  it('sheds low priority first, and a finished request frees its slot', async () => {
    const longWait = { maxWaitMs: 60_000, targetMs: 60_000 };
    const limiter = new ConcurrencyLimiter({ limit: 1, maxWaiting: 1, ...longWait });
    const work = new Work();
    const url = await start(limiter, work);
    const ask = (priority: Priority) => fetch(url, { headers: { 'x-priority': priority } });

    const first = ask('normal');
    await until(() => work.begun === 1);
    const low = ask('low');
    await until(() => limiter.status().waiting === 1);
    const high = ask('high');

    const shed = await low;
    expect(shed.status).toBe(503);
    expect(shed.headers.get('retry-after')).toBe('1');
    expect(shed.headers.get('content-type')).toMatch('application/problem+json');
    expect(await shed.json()).toMatchObject({ 'violated-policies': ['default'] });

    expect(work.begun).toBe(1);
    work.end();
    expect(await (await first).text()).toBe('served');
    await until(() => work.begun === 1);
    work.end();
    expect((await high).status).toBe(200);
    await until(() => limiter.status().running === 0);
  });

  it('5xx responses lower the adaptive limit', async () => {
    const limiter = new ConcurrencyLimiter({ limit: 'adaptive', adaptive: { initial: 10 } });
    const work = new Work();
    const url = await start(limiter, work);
    const answer = fetch(url);
    await until(() => work.begun === 1);
    work.end(500);
    expect((await answer).status).toBe(500);
    await until(() => limiter.status().running === 0);
    expect(limiter.status().limit).toBe(9);
  });
});

it('a client that disconnects while queued is not served and holds no slot', async () => {
  const longWait = { maxWaitMs: 60_000, targetMs: 60_000 };
  const limiter = new ConcurrencyLimiter({ limit: 1, ...longWait });
  const work = new Work();
  const shed = shedLoad(limiter);
  let left = 0;
  const url = await listen((request, response) => {
    response.once('close', () => void (left += 1));
    shed(request, response, async () => {
      await work.do();
      response.end();
    });
  });
  const first = fetch(url);
  await until(() => work.begun === 1);
  const leaving = new AbortController();
  const second = fetch(url, { signal: leaving.signal });
  await until(() => limiter.status().waiting === 1);
  leaving.abort();
  await expect(second).rejects.toThrow();
  await until(() => left === 1);
  await until(() => limiter.status().waiting === 0);
  const third = fetch(url);
  await until(() => limiter.status().waiting === 1);
  work.end();
  expect((await first).status).toBe(200);
  await until(() => work.begun === 1);
  work.end();
  expect((await third).status).toBe(200);
  expect(work.begun).toBe(0);
});

it('a handler that throws is not called again, and its error is not hidden', async () => {
  const before = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection');
  const thrown = new Promise((resolve) => process.once('unhandledRejection', resolve));
  const shed = shedLoad({ limit: 1 });
  let calls = 0;
  const url = await listen((request, response) =>
    shed(request, response, () => {
      calls += 1;
      if (calls === 1) throw new Error('a mistake');
      response.end();
    }),
  );
  const leaving = new AbortController();
  const answer = fetch(url, { signal: leaving.signal }).catch(() => 'none');
  expect(await Promise.race([thrown, answer])).toMatchObject({ message: 'a mistake' });
  leaving.abort();
  await answer;
  for (const listener of before) process.on('unhandledRejection', listener);
  expect(calls).toBe(1);
});

describe('a disconnect releases slots and queue entries', () => {
  const options = { limit: 2, maxWaitMs: 60_000, targetMs: 60_000 };
  const load = (limiter: ConcurrencyLimiter): number =>
    limiter.status().running + limiter.status().waiting;

  it('of pipelined requests', async () => {
    const limiter = new ConcurrencyLimiter(options);
    const shed = shedLoad(limiter);
    let served = 0;
    const url = await listen((request, response) =>
      shed(request, response, () => void (served += 1)),
    );
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(20));
    await until(() => load(limiter) === 20);
    socket.destroy();
    await until(() => load(limiter) === 0);
    expect(served).toBe(2);
  });

  it('of HTTP/2 streams', async () => {
    const limiter = new ConcurrencyLimiter(options);
    const work = new Work();
    const app = fastify({ http2: true });
    app.addHook('onRequest', shedLoadFastify(limiter));
    app.get('/', () => work.do());
    const session = connectHttp2(await app.listen({ host: '127.0.0.1', port: 0 }));
    closing.push(
      () => session.destroy(),
      () => app.close(),
    );
    const streams = [0, 1, 2, 3].map(() => session.request({ ':path': '/' }).resume());
    await until(() => load(limiter) === 4);
    for (const stream of streams.slice(2)) stream.close(constants.NGHTTP2_CANCEL);
    await until(() => load(limiter) === 2);
    work.end();
    work.end();
    await until(() => load(limiter) === 0);
    expect(work.begun).toBe(0);
  });

  it.each(['a fetch handler', 'Hono'])('of %s', async (name) => {
    const limiter = new ConcurrencyLimiter({ ...options, limit: () => 0 });
    const handler =
      name === 'Hono'
        ? new Hono().use(shedLoadHono(limiter)).fetch
        : shedLoadFetch(() => new Response(), limiter);
    const cancel = new AbortController();
    const response = handler(new Request('http://localhost', { signal: cancel.signal }));
    await until(() => load(limiter) === 1);
    cancel.abort();
    expect([(await response).status, load(limiter)]).toEqual([503, 0]);
  });
});
