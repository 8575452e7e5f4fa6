/** A request carries its caller's trace context, which never decides the request's outcome. */
import { ManualClock } from '@ds/clock/memory';
import { Tracer } from '@ds/internal/tracer';
import { describe, expect, it } from 'vitest';
import { Requests, type Transport } from '../../src/index.ts';
import { measurePlain } from '../../src/internal.ts';
import { MemoryNetwork } from '../../src/memory.ts';

const [REQUEST, SERVE] = ['ds:transport:request', 'ds:transport:serve'];
const LIMIT = 2_000;
const asIs = (plain: unknown): unknown => plain;

function setUp(channels = [REQUEST, SERVE]) {
  const tracer = new Tracer(...channels);
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, maxMessageBytes: LIMIT, maxQueuedBytes: LIMIT });
  const open = (transport: Transport) => {
    const codecs = { decodeRequest: asIs, decodeResponse: asIs };
    const requests = new Requests({ transport, clock, name: 'rpc', random: () => 0, ...codecs });
    requests.serve(async (_, body) => {
      if (body === 'fail') throw new Error('failed');
      return tracer.current ?? null;
    });
    return requests;
  };
  const [a, b] = [network.join('a'), network.join('b')];
  open(b);
  const client = open(a);
  /** Resolves with the trace that the handler ran in. */
  const ask = (trace: string, body: unknown = null, wait = false) =>
    tracer.run(trace, () => client.request('b', body, { timeoutMs: 100, wait }));
  /** Sends frames from a new peer, and returns the traces of the responses. */
  const rawPeer = (id: string) => {
    const channel = network.join(id).channel('rpc', asIs);
    const traces: unknown[] = [];
    channel.onMessage((_, frame) => traces.push((frame as unknown[])[2]));
    return async (...frames: unknown[]) => {
      for (const frame of frames) {
        expect(channel.send('b', frame)).toBe('queued');
        await clock.run(1);
      }
      return traces.splice(0);
    };
  };
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    await Promise.allSettled([promise, clock.run(200)]);
    return promise;
  };
  return { tracer, clock, network, a, client, ask, rawPeer, settle };
}

const context = (id: string, trace: unknown) => [1, 'trace', [id, { trace }]];
const request = (id: string) => [0, id, 100, null];
/** A body whose request frame has `bytes` bytes. */
const bodyOf = (bytes: number) =>
  new Uint8Array(bytes + 300 - measurePlain([0, '0.0', 100, new Uint8Array(300)]));

describe('a traced request', () => {
  it("runs its handler in its own caller's trace, or in none", async () => {
    const { ask, client, settle, tracer } = setUp();
    const answers = [ask('one'), client.request('b', null, { timeoutMs: 100 }), ask('two')];
    expect(await settle(Promise.all(answers))).toEqual(['one', null, 'two']);
    expect(tracer.spans(REQUEST)[0]).toEqual({
      facts: { name: 'rpc', self: 'a', peer: 'b' },
      trace: 'one',
      outcome: { failed: false },
    });
    expect(tracer.spans(SERVE)[0]?.facts).toEqual({ name: 'rpc', self: 'b', peer: 'a' });
    const causes = tracer.spans(SERVE).map((span) => span.causes);
    expect(causes).toEqual([[{ trace: 'one' }], [], [{ trace: 'two' }]]);
  });

  it('reports a failure on both sides', async () => {
    const { ask, settle, tracer } = setUp();
    await expect(settle(ask('one', 'fail'))).rejects.toMatchObject({ code: 'REQUEST_FAILED' });
    expect(tracer.spans(REQUEST)[0]?.outcome).toMatchObject({ error: { code: 'REQUEST_FAILED' } });
    expect(tracer.spans(SERVE)[0]?.outcome).toMatchObject({ error: { message: 'failed' } });
  });

  it('is one message without a subscriber', async () => {
    const { ask, settle, a } = setUp([]);
    await settle(ask('one'));
    expect(a.status().sent).toBe(1);
  });

  it('keeps its context while it waits for a connection', async () => {
    const { ask, settle, network, tracer } = setUp();
    network.cut('a', 'b');
    const answers = Promise.all([ask('one', null, true), ask('two', null, true)]);
    tracer.run('other', () => network.heal('a', 'b'));
    expect(await settle(answers)).toEqual(['one', 'two']);
  });

  it('keeps its context while it waits for a drain, and sends it once', async () => {
    const { ask, settle, a } = setUp();
    const traces = Array.from({ length: 12 }, (_, n) => `trace ${n}`);
    const answers = traces.map((trace, n) => ask(trace, bodyOf(n % 3 ? 400 : LIMIT - 50), true));
    expect(await settle(Promise.all(answers))).toEqual(traces);
    expect(a.status().sent).toBe(2 * traces.length);
  });

  it('sends its context again on a new connection', async () => {
    const { ask, settle, network } = setUp();
    const lost = ask('one', bodyOf(1_500)).catch((error) => error.code);
    const waiting = ask('two', bodyOf(1_500), true);
    network.cut('a', 'b');
    network.heal('a', 'b');
    expect(await settle(Promise.all([lost, waiting]))).toEqual(['REQUEST_INTERRUPTED', 'two']);
  });

  it.each([false, true])(
    'of the maximum size goes without its context (wait: %s)',
    async (wait) => {
      const { ask, settle } = setUp();
      expect(await settle(ask('one', bodyOf(LIMIT), wait))).toBeNull();
      const tooLarge = settle(ask('one', bodyOf(LIMIT + 1), wait));
      await expect(tooLarge).rejects.toMatchObject({ code: 'TRANSPORT_MESSAGE_TOO_LARGE' });
    },
  );

  it('is sent although its context does not fit the send queue', async () => {
    const { ask, settle } = setUp();
    const answers = [ask('one', bodyOf(1_500)), ask('x'.repeat(1_000))];
    expect(await settle(Promise.all(answers))).toEqual(['one', null]);
  });

  it('does not fill a saturated queue with contexts', async () => {
    const { ask, settle, a } = setUp();
    const answers = Array.from({ length: 50 }, () => ask('one', bodyOf(1_500)));
    const small = ask('two');
    expect(a.status().sent).toBe(4);
    await settle(Promise.allSettled(answers));
    expect([await small, await settle(ask('three'))]).toEqual([null, 'three']);
  });
});

describe('a context frame', () => {
  it('applies only to the request that it names, even if duplicated or reordered', async () => {
    const send = setUp().rawPeer('c');
    expect(await send(context('1', 'one'), context('1', 'one'), request('1'))).toEqual(['one']);
    expect(await send(request('1'))).toEqual([null]);
    expect(await send(request('2'), context('2', 'two'), request('3'))).toEqual([null, null]);
    expect(await send(context('5', 'five'), request('4'), request('5'))).toEqual([null, 'five']);
  });

  it('replaces the previous one of its peer, and of no other peer', async () => {
    const { rawPeer } = setUp();
    const [c, d] = [rawPeer('c'), rawPeer('d')];
    await c(context('1', 'one'), context('2', 'two'));
    expect(await d(request('2'), context('9', 'nine'))).toEqual([null]);
    expect(await c(request('1'), request('2'))).toEqual([null, 'two']);
  });

  it('is discarded when its peer disconnects', async () => {
    const { rawPeer, network } = setUp();
    const send = rawPeer('c');
    await send(context('1', 'one'));
    network.cut('b', 'c');
    network.heal('b', 'c');
    expect(await send(request('1'))).toEqual([null]);
  });

  it('is ignored if it is malformed', async () => {
    const { rawPeer, tracer } = setUp();
    const send = rawPeer('c');
    const bodies = [null, 'text', [], ['1'], [1, { trace: 'x' }], ['1', ['x']], ['1', {}]];
    const values = [7, null, 'line\nbreak', 'x'.repeat(1_024)];
    const frames = [
      ...bodies.map((body) => [1, 'trace', body]),
      ...values.map((value) => context('1', value)),
    ];
    for (const frame of frames) expect(await send(frame, request('1'))).toEqual([null]);
    expect(tracer.spans(SERVE).flatMap((span) => span.causes)).toEqual([]);
  });
});

it('the memory network delivers outside the trace of the sender', async () => {
  const tracer = new Tracer(REQUEST);
  const network = new MemoryNetwork();
  const [a, b] = [network.join('a'), network.join('b')];
  const delivered = new Promise((resolve) => {
    b.channel('plain', asIs).onMessage(() => resolve(tracer.current));
  });
  tracer.run('one', () => a.channel('plain', asIs).send('b', 1));
  expect(await delivered).toBeUndefined();
});

it.each(['the deadline', 'close'])('a handler that never settles fails at %s', async (end) => {
  const { tracer, network, client, settle, clock } = setUp();
  const codecs = { decodeRequest: asIs, decodeResponse: asIs };
  const server = new Requests({ transport: network.join('c'), clock, name: 'rpc', ...codecs });
  server.serve(() => new Promise(() => {}));
  const answer = client.request('c', null, { timeoutMs: 100 });
  await clock.run(10);
  expect(tracer.spans(SERVE)[0]).not.toHaveProperty('outcome');
  if (end === 'close') server.close();
  await expect(settle(answer)).rejects.toMatchObject({ code: 'REQUEST_TIMED_OUT' });
  const error = end === 'close' ? { code: 'TRANSPORT_CLOSED' } : { name: 'AbortError' };
  expect(tracer.spans(SERVE)[0]?.outcome).toMatchObject({ failed: true, error });
});
