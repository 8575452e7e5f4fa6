import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { callDecoder, positive, Sessions, text, tuple } from '../../src/calls/index.ts';
import { backoffMs, fromBase64, toBase64, toBase64Url, Waiters, xxh32 } from '../../src/index.ts';

const RUNS = { seed: 1, numRuns: 200 };

it('a backoff doubles up to its bound, however many attempts there were', () => {
  expect([0, 1, 2, 3, 5000].map((attempt) => backoffMs(attempt, 10, 50))).toEqual([
    10, 20, 40, 50, 50,
  ]);
});

it('XXH32 is the same with and without a view, at any offset', async () => {
  const same = fc.property(
    fc.uint8Array({ maxLength: 290, size: 'max' }),
    fc.nat(8),
    (data, start) => {
      const bytes = new Uint8Array(300);
      bytes.set(data, start);
      const hash = xxh32(bytes, start, start + data.length, 7, new DataView(bytes.buffer));
      expect(hash).toBe(xxh32(data, 0, data.length, 7));
      expect(hash).toBe(xxh32(bytes.subarray(start), 0, data.length, 7));
    },
  );
  await fc.assert(same, RUNS);
});

it('base64 is the same with and without Buffer', () => {
  onTestFinished(() => void vi.unstubAllGlobals());
  const samples = [0, 1, 2, 3, 256, 4100].map((length) =>
    Uint8Array.from({ length }, (_, i) => i * 251),
  );
  const run = () =>
    samples.map((bytes) =>
      [toBase64(bytes), fromBase64(toBase64(bytes)), fromBase64(toBase64Url(bytes))].map(String),
    );
  const expected = samples.map((bytes) => [
    Buffer.from(bytes).toString('base64'),
    `${bytes}`,
    `${bytes}`,
  ]);
  expect(run()).toEqual(expected);
  vi.stubGlobal('Buffer', undefined);
  const portable = run();
  vi.unstubAllGlobals();
  expect(portable).toEqual(expected);
});

describe('waiters', () => {
  it('settle by their own condition, signal or error', async () => {
    const waiters = new Waiters();
    const stop = new AbortController();
    let level = 0;
    const reached = waiters.until(() => level >= 1);
    const aborted = waiters.until(() => level >= 2, { signal: stop.signal });
    const failed = waiters.until(() => level === 1 && JSON.parse('{'));
    level = 1;
    waiters.check();
    stop.abort('enough');
    await expect(failed).rejects.toThrow(SyntaxError);
    await expect(aborted).rejects.toBe('enough');
    expect([await reached, waiters.size]).toEqual([true, 0]);
  });

  it('reject present and later waits after close', async () => {
    const waiters = new Waiters();
    const waiting = waiters.until(() => false);
    waiters.close('closed');
    await expect(waiting).rejects.toBe('closed');
    await expect(waiters.until(() => true)).rejects.toBe('closed');
  });
});

describe('the call layer', () => {
  it('never revives a token, even if the random numbers repeat', () => {
    const sessions = new Sessions(() => 0.5);
    const first = sessions.open('a', 1);
    expect(sessions.open('a', 1)).toBe(first);
    sessions.open('a', 2);
    expect(sessions.open('a', 1).token).not.toBe(first.token);
    expect(sessions.find('a', first.token)).toBeUndefined();
    expect(sessions.find('b', sessions.get('a')!.token)).toBeUndefined();
  });

  it('admits no number twice, however far the numbers jump', async () => {
    const numbers = fc.array(fc.tuple(fc.nat(3), fc.nat(3)).map(([lap, at]) => lap * 8192 + at));
    const once = fc.property(numbers, (sequences) => {
      const { window } = new Sessions(() => 0).open('a', 1);
      const admitted = sequences.filter((sequence) => window.admit(sequence));
      expect(admitted).toEqual([...new Set(admitted)]);
      expect(admitted[0]).toBe(sequences[0]);
    });
    await fc.assert(once, RUNS);
  });

  it('rejects a frame with any malformed call', async () => {
    const decode = callDecoder(tuple(positive, text), tuple(positive));
    expect(decode(['calls', 1, [[1, 'x']]])).toHaveLength(3);
    const rejects = fc.property(fc.jsonValue({ depthSize: 'medium' }), (plain) => {
      expect(() => decode(plain)).toThrow(TypeError);
      expect(() =>
        decode([
          'calls',
          1,
          [
            [1, 'x'],
            [2, [plain]],
          ],
        ]),
      ).toThrow(TypeError);
    });
    await fc.assert(rejects, RUNS);
  });
});
