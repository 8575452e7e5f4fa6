import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { resilient } from '../../src/index.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const options = {
  attempts: 2,
  backoff: { initialMs: 10, jitter: 'none' },
  retryOnResult: ({ status }: Response): boolean => status === 503,
} as const;

/** Resolves with the response after the breaker has refused its retry. */
async function afterRefusedRetry(response: Response): Promise<Response> {
  const clock = new ManualClock();
  const call = resilient({ ...options, clock });
  const result = call(() => response);
  await clock.run(1);
  call.breaker!.open();
  await clock.run(20);
  return result;
}

/** Starts a server that answers with a 503, and watches for unhandled rejections. */
async function serve(send: (reply: ServerResponse) => void) {
  const server = createServer((_, reply) => send(reply.writeHead(503)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const onUnhandled = vi.fn();
  process.on('unhandledRejection', onUnhandled);
  onTestFinished(() => {
    process.off('unhandledRejection', onUnhandled);
    server.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const freed = new Promise((resolve) =>
    server.prependListener('request', (_, reply) => reply.on('close', resolve)),
  );
  return { url, freed, onUnhandled };
}

const BODIES: Record<string, (reply: ServerResponse) => void> = {
  short: (reply) => reply.end('busy'),
  long: (reply) => reply.end(Buffer.alloc(3_000_000)),
  'short and stalled': (reply) => reply.write('busy'),
  'long and stalled': (reply) => reply.write(Buffer.alloc(3_000_000)),
};

describe.each(Object.entries(BODIES))('a retried body that is %s', (shape, send) => {
  it.each([0, 3])('bears an abort during the wait, with %i clones of a hook', async (clones) => {
    const { url, freed, onUnhandled } = await serve(send);
    const abort = new AbortController();
    const { signal } = abort;
    const reads: Promise<unknown>[] = [];
    const onFailedAttempt = ({ result }: { result?: unknown }): void => {
      const read = () => Promise.allSettled([(result as Response).clone().text()]);
      reads.push(...Array.from({ length: clones }, read));
      setTimeout(() => abort.abort(new Error('stop')), 100);
    };
    const call = resilient({ ...options, clock: new ManualClock(), onFailedAttempt });
    await expect(call(() => fetch(url, { signal }), { signal })).rejects.toThrow('stop');
    await Promise.all([freed, ...reads, delay(20)]);
    expect(onUnhandled).not.toHaveBeenCalled();
  });

  it.each(['aborted', 'cancelled', 'read'])('can be %s after a refused retry', async (action) => {
    const { url, freed, onUnhandled } = await serve(send);
    const abort = new AbortController();
    const result = await afterRefusedRetry(await fetch(url, { signal: abort.signal }));
    expect(result).toMatchObject({ status: 503, url, bodyUsed: false });
    await delay(100);

    if (action === 'aborted') abort.abort();
    else if (action === 'cancelled') await result.body!.cancel();
    else if (shape.endsWith('stalled')) {
      const text = result.text();
      abort.abort();
      await expect(text).rejects.toThrow('aborted');
    } else expect((await result.text()).length).toBe(shape === 'long' ? 3_000_000 : 4);
    await Promise.all([freed, delay(20)]);
    expect(onUnhandled).not.toHaveBeenCalled();
  });
});

it.each(['sent', 'refused'])('bears an abort just as the retry is %s', async (retry) => {
  const { url, onUnhandled } = await serve((reply) => reply.write('busy'));
  for (let microtasks = 0; microtasks < 6; microtasks += 1) {
    const [clock, abort] = [new ManualClock(), new AbortController()];
    const response = await fetch(url, { signal: abort.signal });
    const call = resilient({ ...options, clock });
    const result = call(({ attempt }) => (attempt === 1 ? response : new Response()));
    await clock.run(1);
    if (retry === 'refused') call.breaker!.open();

    clock.advance(20);
    for (let passed = 0; passed < microtasks; passed += 1) await undefined;
    abort.abort();
    await Promise.all([result, delay(5)]);
  }
  expect(onUnhandled).not.toHaveBeenCalled();
});

it.each(['during', 'after'])('an abort %s the wait does not empty a body', async (when) => {
  const { url } = await serve(BODIES.short!);
  const [clock, abort] = [new ManualClock(), new AbortController()];
  const response = await fetch(url, { signal: abort.signal });
  const call = resilient({ ...options, clock });
  const result = call(() => response);
  await clock.run(1);
  await delay(20);
  if (when === 'during') abort.abort();
  call.breaker!.open();
  await clock.run(20);
  abort.abort();

  const chunks = Readable.fromWeb((await result).body as never).toArray();
  expect(await chunks.then(String, (error) => error.name)).toMatch(/^(busy|AbortError)$/);
});

it('keeps the clone for as long as the caller has the response', async () => {
  let clone: WeakRef<Response> | undefined;
  function cloneAndWatch(this: Response): Response {
    clone = new WeakRef(Response.prototype.clone.call(this));
    return Object.assign(clone.deref()!, { clone: cloneAndWatch });
  }
  const response = new Response('busy', { status: 503 });
  const result = await afterRefusedRetry(Object.assign(response, { clone: cloneAndWatch }));
  await delay(0);
  collectGarbage();
  expect(result).not.toBe(clone?.deref());
  expect(clone?.deref()).toBeInstanceOf(Response);
  expect(await result.text()).toBe('busy');
});

it('lets the caller cancel an endless body', async () => {
  const cancel = vi.fn();
  const body = new ReadableStream({ pull: (to) => to.enqueue(new Uint8Array(100_000)), cancel });
  const result = await afterRefusedRetry(new Response(body, { status: 503 }));
  await result.body!.cancel();
  expect(cancel).toHaveBeenCalledOnce();
});

it('lets the caller cancel an unfinished body while fake timers stand still', async () => {
  const clock = new ManualClock();
  const cancel = vi.fn();
  const call = resilient({ ...options, clock });
  const result = call(() => new Response(new ReadableStream({ cancel }), { status: 503 }));
  await clock.run(1);
  call.breaker!.open();

  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  clock.advance(20);
  await (await result).body!.cancel();
  expect(cancel).toHaveBeenCalledOnce();
});
