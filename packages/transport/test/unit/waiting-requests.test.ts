/**
 * Requests and responses that meet a disconnected peer or backpressure fail with a specific cause.
 */
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { Requests, TransportError } from '../../src/index.ts';
import type { RequestsOptions } from '../../src/internal.ts';
import { MemoryNetwork } from '../../src/memory.ts';
import type { Transport } from '../../src/transport.ts';

const QUEUE_BYTES = 10_000;
const asIs = (plain: unknown): unknown => plain;

class Scene {
  readonly clock = new ManualClock();
  readonly network = new MemoryNetwork({
    clock: this.clock,
    maxMessageBytes: QUEUE_BYTES,
    maxQueuedBytes: QUEUE_BYTES,
  });

  questions(
    id: string,
    options: Partial<RequestsOptions<unknown, unknown>> = {},
  ): Requests<unknown, unknown> {
    const transport = options.transport ?? this.network.join(id);
    const ports = { transport, clock: this.clock, name: 'questions' };
    return new Requests({ ...ports, decodeRequest: asIs, decodeResponse: asIs, ...options });
  }

  async settle(): Promise<void> {
    for (let i = 0; i < 10; i += 1) {
      await new Promise((resolve) => setImmediate(resolve));
      this.clock.advance(1);
    }
  }
}

/** Wraps a transport so that `problemWith` returns `problem`. */
function knowing(transport: Transport, problem: Error): Transport {
  return Object.assign(Object.create(transport), {
    channel: transport.channel.bind(transport),
    onPeer: transport.onPeer.bind(transport),
    problemWith: (peer: string) => (peer === 'b' ? problem : undefined),
  });
}

function failure(answer: Promise<unknown>): Promise<TransportError> {
  return answer.then(
    () => Promise.reject(new Error('it was answered')),
    (error: TransportError) => error,
  );
}

describe('a request with wait: true', () => {
  it('is sent with its original body when the peer connects', async () => {
    const scene = new Scene();
    const asking = scene.questions('a');
    const question = { words: ['why'] };
    const answer = asking.request('b', question, { timeoutMs: 100, wait: true });
    question.words.push('not');
    scene.clock.advance(50);
    const late: unknown[] = [];
    scene.questions('b').serve((_, asked, { signal }) => {
      signal.addEventListener('abort', () => late.push(asked));
      return asked;
    });
    await scene.settle();
    await expect(answer).resolves.toEqual({ words: ['why'] });
    expect([asking.status().pending, scene.clock.pendingTimers, late]).toEqual([0, 0, []]);
  });

  it('is sent in FIFO order when the connection drains', async () => {
    const scene = new Scene();
    const [asking, serving] = [scene.questions('a'), scene.questions('b')];
    const served: unknown[] = [];
    serving.serve((_, asked) => served.push((asked as [number])[0]));
    const body = new Uint8Array(QUEUE_BYTES / 4);
    const answers = Array.from({ length: 20 }, (_, n) =>
      asking.request('b', [n, body], { timeoutMs: 1_000, wait: true }),
    );
    await scene.settle();
    await Promise.all(answers);
    expect(served).toEqual(Array.from({ length: 20 }, (_, n) => n));
  });

  it('fails with the connection error if the peer never connects', async () => {
    const scene = new Scene();
    const problem = new Error("'b' holds another key");
    const asking = scene.questions('a', { transport: knowing(scene.network.join('a'), problem) });
    const shortTimeout = failure(asking.request('b', 1, { timeoutMs: 50 }));
    const waiting = failure(asking.request('b', 1, { timeoutMs: 50, wait: true }));
    scene.clock.advance(50);
    for (const error of [await shortTimeout, await waiting]) {
      expect(error).toMatchObject({ code: 'REQUEST_UNREACHABLE', cause: problem });
      expect(error.message).toBe(problem.message);
    }
    const unknownPeer = failure(asking.request('c', 1, { timeoutMs: 50 }));
    expect(await unknownPeer).toMatchObject({ code: 'REQUEST_UNREACHABLE', cause: undefined });
  });

  it('rejects with the reason of its signal, which then has a cause', async () => {
    const scene = new Scene();
    const problem = new Error("'b' holds another key");
    const asking = scene.questions('a', { transport: knowing(scene.network.join('a'), problem) });
    const ask = (signal: AbortSignal) =>
      asking.request('b', 1, { timeoutMs: 5_000, wait: true, signal }).catch((error) => error);
    const late = AbortSignal.timeout(1);
    expect(await ask(late)).toBe(late.reason);
    expect(late.reason).toMatchObject({ name: 'TimeoutError', cause: problem });
    const controller = new AbortController();
    const given = ask(controller.signal);
    const reason = new Error('changed my mind');
    controller.abort(reason);
    expect(await given).toBe(reason);
    expect(reason.cause).toBeUndefined();
    expect([asking.status().pending, scene.clock.pendingTimers]).toEqual([0, 0]);
  });
});

describe('a timeout', () => {
  it('hints at a missing channel if the peer has never responded', async () => {
    const scene = new Scene();
    const asking = scene.questions('a');
    const other = scene.network.join('b');
    const unheard = failure(asking.request('b', 1, { timeoutMs: 50 }));
    scene.clock.advance(50);
    expect((await unheard).message).toBe(
      "'b' did not answer within 50 ms, nor ever before: does it have Requests 'questions'?",
    );
    const serving = scene.questions('b', { transport: other });
    serving.serve((_, question) => (question === 'quick' ? 1 : new Promise(() => {})));
    const quick = asking.request('b', 'quick', { timeoutMs: 50 });
    await scene.settle();
    await quick;
    const slow = failure(asking.request('b', 'slow', { timeoutMs: 50 }));
    scene.clock.advance(50);
    expect((await slow).message).toBe("'b' did not answer within 50 ms");
  });
});

describe('responses to a slow consumer', () => {
  it('are queued up to maxHeldBytes, and the rest fail immediately', async () => {
    const scene = new Scene();
    const asking = scene.questions('a');
    const serving = scene.questions('b', { maxHeldBytes: 2 * QUEUE_BYTES });
    const size = QUEUE_BYTES / 4;
    serving.serve(() => new Uint8Array(size));
    const settled = Promise.allSettled(
      Array.from({ length: 100 }, () => asking.request('b', 1, { timeoutMs: 1_000 })),
    );
    scene.clock.advance(1);
    for (let i = 0; i < 5; i += 1) await new Promise((resolve) => setImmediate(resolve));
    const { heldBytes, lostResponses } = serving.status();
    expect(heldBytes).toBeGreaterThan(QUEUE_BYTES);
    expect(heldBytes).toBeLessThanOrEqual(4 * QUEUE_BYTES);
    expect(lostResponses).toBeGreaterThan(80);
    await scene.settle();
    const results = await settled;
    const answered = results.filter(({ status }) => status === 'fulfilled').length;
    // Responses accepted by the connection, plus those queued behind them.
    expect(answered).toBeGreaterThanOrEqual(9);
    expect(answered + lostResponses).toBe(100);
    for (const result of results) {
      if (result.status === 'fulfilled') continue;
      expect(result.reason).toBeInstanceOf(TransportError);
      expect(result.reason.code).toBe('REQUEST_INTERRUPTED');
    }
    expect(serving.status().heldBytes).toBe(0);
  });

  it('are discarded when the caller disconnects', async () => {
    const scene = new Scene();
    const asking = scene.questions('a');
    const serving = scene.questions('b');
    serving.serve(() => new Uint8Array(QUEUE_BYTES / 2));
    const settled = Promise.allSettled(
      Array.from({ length: 10 }, () => asking.request('b', 1, { timeoutMs: 1_000 })),
    );
    scene.clock.advance(1);
    for (let i = 0; i < 5; i += 1) await new Promise((resolve) => setImmediate(resolve));
    expect(serving.status().heldBytes).toBeGreaterThan(0);
    scene.network.cut('a', 'b');
    expect(serving.status().heldBytes).toBe(0);
    await settled;
  });
});
