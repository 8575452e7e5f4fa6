import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { ClientRetries } from '../../src/client/retries.ts';
import { KvError } from '../../src/errors.ts';

it("a timeout reports a live node's error, not that the last node tried was down", async () => {
  const clock = new ManualClock();
  const retries = new ClientRetries({
    clock,
    nodes: ['n1', 'n2'],
    timeoutMs: 1_000,
    backoff: { initialMs: 1, maxMs: 1 },
    sessions: false,
    openSession: async () => 1,
  });
  const asked: string[] = [];
  const attempt = async (node: string): Promise<KvError> => {
    asked.push(node);
    if (node === 'n1') return new KvError('KV_NO_LEADER', 'a majority has to be up');
    clock.advance(1_000);
    return new KvError('KV_UNREACHABLE', 'connection refused');
  };
  const call = retries.call(attempt, { repeatable: true });
  const refused = expect(call).rejects.toMatchObject({ code: 'KV_NO_LEADER' });
  while (asked.length < 2) {
    clock.advance(1);
    await new Promise(setImmediate);
  }
  await refused;
  expect(asked).toEqual(['n1', 'n2']);
});

it('a client that reaches no node names its nodes and the remedy', async () => {
  const retries = new ClientRetries({
    clock: new ManualClock(),
    nodes: ['n1', 'n2'],
    timeoutMs: 1,
    backoff: { initialMs: 10, maxMs: 10, random: () => 0.5 },
    sessions: false,
    openSession: async () => 1,
  });
  const refused = async (): Promise<KvError> => new KvError('KV_UNREACHABLE', 'refused');
  await expect(retries.call(refused, { repeatable: true })).rejects.toMatchObject({
    code: 'KV_UNREACHABLE',
    message: expect.stringMatching(/^refused; no node was reached among n1, n2: .* replaced$/),
  });
});

it.each(['KV_UNAUTHORIZED', 'KV_QUOTA'] as const)(
  'a write that may have taken effect is not reported as rejected: %s',
  async (code) => {
    const retries = new ClientRetries({
      clock: systemClock,
      nodes: ['n1'],
      timeoutMs: 60_000,
      backoff: { initialMs: 1, maxMs: 1 },
      sessions: true,
      openSession: async () => 1,
    });
    const answers = (first: KvError['code']) => {
      const codes = [first, code];
      return async () => new KvError(codes.shift()!, 'as the test wants it');
    };
    const outcome = (write: Promise<unknown>) => write.catch((error) => error.code);
    expect(await outcome(retries.write(answers('KV_UNCERTAIN'), undefined))).toBe('KV_UNCERTAIN');
    expect(await outcome(retries.write(answers('KV_NO_LEADER'), undefined))).toBe(code);
    const reading = retries.call(answers('KV_UNCERTAIN'), { repeatable: true, reads: true });
    expect(await outcome(reading)).toBe(code);
  },
);
