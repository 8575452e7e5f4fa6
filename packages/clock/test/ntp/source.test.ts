import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { BoundedClock, sleep } from '../../src/index.ts';
import { ManualClock } from '../../src/memory.ts';
import {
  answerNtpRequest,
  type NtpRequest,
  type NtpSourceOptions,
  ntpSource,
  synchronizeClock,
} from '../../src/ntp.ts';
import { type Fields, ROLLOVER_MS, responseTo } from './packets.ts';

const NOW_MS = 1_800_000_000_000;
const NO_QUORUM = { code: 'CLOCK_NO_QUORUM' };

function setUp(request: NtpRequest, options: Partial<NtpSourceOptions> = {}, wallMs = NOW_MS) {
  const clock = new ManualClock({ wallMs });
  const asked: string[] = [];
  const source = ntpSource({
    servers: ['a'],
    samples: 1,
    maxDriftPpm: 0,
    clock,
    ...options,
    request: (server, ...rest) => {
      asked.push(server);
      return request(server, ...rest);
    },
  });
  const measure = async () => (await Promise.all([source.measure(), clock.run(20_000)]))[0];
  return { clock, source, asked, measure };
}

/** A server that answers without delay. */
function answering(fields: Partial<Fields>): NtpRequest {
  return async (_server, packet) => responseTo(packet, { receivedMs: NOW_MS, ...fields });
}

describe('an estimate', () => {
  it('comes from the sample with the lowest delay, and includes the root distance', async () => {
    const delaysMs = [
      [300, 10],
      [4, 4],
      [10, 200],
    ];
    const { clock, measure } = setUp(
      async (_server, packet): Promise<Uint8Array> => {
        const [outMs = 0, backMs = 0] = delaysMs.shift() ?? [];
        await sleep(clock, outMs);
        const receivedMs = clock.now() + 5_000;
        await sleep(clock, 50 + backMs);
        const transmittedMs = receivedMs + 50;
        return responseTo(packet, { receivedMs, transmittedMs, rootDelayMs: 6, dispersionMs: 2 });
      },
      { samples: 3 },
    );
    const { offsetMs, errorMs } = await measure();
    expect(offsetMs).toBeCloseTo(5_000, 2);
    expect(errorMs).toBeCloseTo(8 / 2 + 6 / 2 + 2, 1);
  });

  it.each([
    ['only the server is past the rollover', ROLLOVER_MS - 5_000, ROLLOVER_MS + 5_000],
    ['only the client is past it', ROLLOVER_MS + 5_000, ROLLOVER_MS - 5_000],
    ['the client booted in 1970, and the server is in 2050', 0, Date.UTC(2050, 0)],
    ['both are in 2200', Date.UTC(2200, 0), Date.UTC(2200, 1)],
  ])('is right when %s', async (_case, wallMs, receivedMs) => {
    const { offsetMs } = await setUp(answering({ receivedMs }), {}, wallMs).measure();
    expect(offsetMs).toBeCloseTo(receivedMs - wallMs, 2);
  });

  const threeServers = (offsetsMs: Record<string, number>) =>
    setUp(
      async (server, packet) => {
        if (offsetsMs[server] === undefined) throw new Error('no route');
        return responseTo(packet, { receivedMs: NOW_MS + offsetsMs[server], dispersionMs: 10 });
      },
      { servers: ['a', 'b', 'c'] },
    );

  it('excludes an outlier, and names it', async () => {
    const { source, measure } = threeServers({ a: 1, b: 3_600_000, c: 1 });
    const { offsetMs, errorMs } = await measure();
    expect([Math.round(offsetMs), Math.round(errorMs)]).toEqual([1, 10]);
    expect(source.status().map(({ state }) => state)).toEqual(['ok', 'falseticker', 'ok']);
  });

  it('covers both remaining servers if the third cannot decide between them', async () => {
    const { earliestMs, latestMs } = await threeServers({ a: 0, b: 500 }).measure();
    expect(earliestMs).toBeLessThan(NOW_MS);
    expect(latestMs).toBeGreaterThan(NOW_MS + 500);
  });

  it('fails if all servers disagree, or if too few answer', async () => {
    await expect(threeServers({ a: 0, b: 500, c: 900 }).measure()).rejects.toThrow(/disagree/);
    await expect(threeServers({ a: 0 }).measure()).rejects.toMatchObject({
      ...NO_QUORUM,
      message: expect.stringContaining('a: ok, b: unreachable, c: unreachable'),
      cause: { message: 'no route' },
    });
  });
});

describe('a nonce', () => {
  async function noncesOf(options: Partial<NtpSourceOptions>): Promise<bigint[]> {
    const nonces: bigint[] = [];
    const request: NtpRequest = async (_server, packet) => {
      nonces.push(Buffer.from(packet).readBigUInt64BE(40));
      return responseTo(packet, { receivedMs: NOW_MS });
    };
    await setUp(request, { samples: 4, ...options }).measure();
    return nonces;
  }

  it('cannot be predicted from Math.random', async () => {
    const random = vi.spyOn(Math, 'random').mockReturnValue(0.5);
    onTestFinished(() => random.mockRestore());
    const nonces = await noncesOf({});
    expect(new Set(nonces).size).toBe(4);
    expect(random).not.toHaveBeenCalled();
  });

  it('comes from an injected source', async () => {
    expect(await noncesOf({ random: () => 0.5 })).toEqual(
      new Array(4).fill(0x8000_0000_8000_0000n),
    );
  });
});

describe('a response is rejected', () => {
  it.each([{ leap: 3 }, { stratum: 0 }, { stratum: 16 }, { dispersionMs: 16_000 }])(
    'as unsynchronized with %o',
    async (fields) => {
      const { source, measure } = setUp(answering(fields));
      await expect(measure()).rejects.toMatchObject(NO_QUORUM);
      expect(source.status()).toMatchObject([{ state: 'unsynchronized', rejected: 0 }]);
    },
  );

  it.each<[string, Partial<Fields>, (packet: Uint8Array) => unknown]>([
    ['is short', {}, (packet) => packet.subarray(0, 47)],
    ['is not bytes', {}, (packet) => [...packet]],
    ['has version 2', {}, (packet) => packet.fill(2 * 8 + 4, 0, 1)],
    ['is a request', {}, (packet) => packet.fill(4 * 8 + 3, 0, 1)],
    ['has another nonce', {}, (packet) => packet.fill(7, 24, 32)],
    ['is a forged kiss', { stratum: 0, referenceId: 'DENY' }, (packet) => packet.fill(7, 24, 32)],
    ['lacks a timestamp', {}, (packet) => packet.fill(0, 40)],
    ['left before the request arrived', { transmittedMs: NOW_MS - 1 }, (packet) => packet],
    ['took longer than the round trip', { transmittedMs: NOW_MS + 9 }, (packet) => packet],
  ])('and counted if it %s', async (_case, fields, spoil) => {
    const { source, measure } = setUp(
      async (...args) => spoil(await answering(fields)(...args)) as Uint8Array,
      { samples: 2 },
    );
    await expect(measure()).rejects.toMatchObject(NO_QUORUM);
    expect(source.status()).toMatchObject([{ state: 'malformed', rejected: 2 }]);
  });

  it('or gives a finite, ordered interval, whatever its bytes', async () => {
    const changes = fc.array(fc.tuple(fc.nat(47), fc.nat(255)), { maxLength: 6 });
    const property = fc.property(changes, async (bytes) => {
      const { source } = setUp(async (_server, request) => {
        const packet = responseTo(request, { receivedMs: NOW_MS });
        for (const [index, byte] of bytes) packet[index] = byte;
        return packet;
      });
      await source.measure().then(
        ({ errorMs }) => expect(errorMs >= 0 && errorMs < 16_000).toBe(true),
        (error) => expect(error).toMatchObject(NO_QUORUM),
      );
      expect(source.status()[0]?.state).not.toBe('unreachable');
    });
    await fc.assert(property, { seed: 5905, numRuns: 300 });
  });
});

describe('a kiss-of-death', () => {
  it.each(['DENY', 'RSTR'])('%s ends all requests to that server', async (referenceId) => {
    const kiss = answering({ leap: 3, stratum: 0, referenceId });
    const { clock, source, asked, measure } = setUp(kiss, { samples: 4 });
    await expect(measure()).rejects.toThrow(/a: denied/);
    clock.advance(1e10);
    await expect(source.measure()).rejects.toThrow(/a: denied/);
    expect(asked).toHaveLength(1);
  });

  it('RATE pauses requests for twice as long each time, and ends bursts', async () => {
    let kisses = 2;
    const { clock, source, asked } = setUp(
      (...args) => answering(kisses-- > 0 ? { stratum: 0, referenceId: 'RATE' } : {})(...args),
      { samples: 4 },
    );
    const requestsAfter = async (pauseMs: number): Promise<number> => {
      clock.advance(pauseMs);
      await expect(source.measure()).rejects.toThrow(/a: rate-limited/);
      return asked.length;
    };
    expect(await requestsAfter(0)).toBe(1);
    expect(await requestsAfter(63_999)).toBe(1);
    expect(await requestsAfter(1)).toBe(2);
    expect(await requestsAfter(127_999)).toBe(2);
    clock.advance(1);
    await source.measure();
    expect([asked.length, source.status()[0]?.state]).toEqual([3, 'ok']);
  });
});

describe('a peer', () => {
  it('passes on its time and its uncertainty, also after the rollover', async () => {
    const wallMs = ROLLOVER_MS + 250;
    const peer = new BoundedClock({ clock: new ManualClock({ wallMs }), uncertaintyMs: 7 });
    const estimate = await setUp(async (_, packet) => answerNtpRequest(packet, peer)).measure();
    expect(estimate.offsetMs).toBeCloseTo(wallMs - NOW_MS, 2);
    expect(estimate.errorMs).toBeGreaterThan(7);
    expect(estimate.errorMs).toBeLessThan(7.1);
  });

  it.each([{ uncertaintyMs: 9, maxUncertaintyMs: 5 }, { uncertaintyMs: 1e9 }])(
    'with %o answers that it is unsynchronized',
    async (options) => {
      const peer = new BoundedClock({ clock: new ManualClock(), ...options });
      const { measure } = setUp(async (_, packet) => answerNtpRequest(packet, peer));
      await expect(measure()).rejects.toThrow(/a: unsynchronized/);
    },
  );

  it('writes these bytes, and does not answer a response', () => {
    const clock = new ManualClock({ wallMs: ROLLOVER_MS + 1_500 });
    const peer = new BoundedClock({ clock, uncertaintyMs: 250 });
    const request = Buffer.from(`23${'00'.repeat(39)}0102030405060708`, 'hex');
    const response = answerNtpRequest(request, peer);
    const [header, time] = ['240f00ec000000000000400000000000', '0000000180000000'];
    expect(Buffer.from(response).toString('hex')).toBe(
      `${header}${time}0102030405060708${time}${time}`,
    );
    expect(() => answerNtpRequest(response, peer)).toThrow(/its mode is 4/);
  });
});

describe('synchronizeClock', () => {
  it('keeps measuring through failures until it is aborted', async () => {
    let isDown = false;
    const { clock, source, asked } = setUp((_server, packet): Promise<Uint8Array> => {
      const fields = { receivedMs: clock.now() + 40, dispersionMs: 1 };
      return isDown ? new Promise(() => {}) : Promise.resolve(responseTo(packet, fields));
    });
    const bounded = new BoundedClock({ clock, uncertaintyMs: 1_000, maxUncertaintyMs: 20 });
    const stop = new AbortController();
    const errors: unknown[] = [];
    const onError = (error: unknown): void => void errors.push(error);
    await synchronizeClock(bounded, source, { intervalMs: 64_000, signal: stop.signal, onError });
    expect(bounded.now().earliestMs).toBeCloseTo(NOW_MS + 39, 1);

    isDown = true;
    await clock.run(100_000);
    expect(errors).toMatchObject([{ ...NO_QUORUM, cause: { name: 'TimeoutError' } }]);
    expect(() => bounded.now()).toThrow(/uncertain/);
    isDown = false;
    await clock.run(30_000);
    expect(bounded.isPast(clock.now() + 38)).toBe(true);

    stop.abort();
    await clock.run(200_000);
    expect([asked.length, errors.length, clock.pendingTimers]).toEqual([3, 1, 0]);
  });

  it('rejects with the reason of an abort, and leaves no timer', async () => {
    const { clock, source } = setUp(() => new Promise(() => {}));
    const stop = new AbortController();
    clock.setTimer(10, () => stop.abort(new Error('stopped')));
    const bounded = new BoundedClock({ clock, uncertaintyMs: 1 });
    const done = synchronizeClock(bounded, source, { signal: stop.signal });
    await Promise.all([expect(done).rejects.toThrow('stopped'), clock.run(10)]);
    expect(clock.pendingTimers).toBe(0);
  });
});

it('a source has no default server, and rejects settings that break its guarantee', () => {
  expect(() => ntpSource({} as never)).toThrow(/servers must be/);
  expect(() => ntpSource({ servers: [] })).toThrow(/at least one/);
  expect(() => ntpSource({ servers: ['a', 'a', 'b'] })).toThrow(/only once/);
  expect(() => ntpSource({ servers: ['a', 'b'], maxFalsetickers: 1 })).toThrow(/less than half/);
  for (const server of ['ntp://a', 'a:0', 'a:65536', '::1']) {
    expect(() => ntpSource({ servers: [server] })).toThrow(/host:port/);
  }
});
