/** The choice of a backend for a retry, with a scripted client. */
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import type { Backend, BackendClient } from '../../src/backends/backend.ts';
import { Service } from '../../src/balancing/load-balancer.ts';
import { NO_BODY } from '../../src/http/exchange.ts';

/** Returns a function that sends a GET to a service with the backends `a` and `b`. */
function serviceWith(attempts: number, isUp: (address: string) => boolean) {
  const client = {
    async ask({ address }: Backend) {
      if (!isUp(address)) throw new Error(`${address} is down`);
      // The body stays open, so a dead backend has fewer outstanding requests than a live one.
      return { status: 200, headers: {}, body: new PassThrough() };
    },
  } as unknown as BackendClient;
  const limits = { attempts, timeoutMs: 60_000, maxConcurrent: 100 };
  const service = new Service({ name: 'shop', client, onCircuitOpen: () => {}, ...limits });
  service.update([{ address: 'a' }, { address: 'b' }]);
  const request = { method: 'GET', path: '/', headers: {}, body: NO_BODY };
  const options = { priority: 'normal', signal: new AbortController().signal } as const;
  const ask = async (more = {}) => (await service.ask({ ...request, ...more }, options)).status;
  return Object.assign(ask, { service });
}

it.each([1, 2, 3, 4, 5, 6])(
  'a retry does not probe the backend that has just failed it, among %d requests',
  async (count) => {
    const ask = serviceWith(2, (address) => address === 'a');
    const answers: Promise<unknown>[] = [];
    for (let i = 0; i < count; i += 1) {
      answers.push(ask().catch(String));
      // Lets the first attempt end, but fires no timer of a retry.
      for (let turn = 0; turn < 50; turn += 1) await undefined;
    }
    expect(await Promise.all(answers)).toEqual(new Array(count).fill(200));
  },
);

it('a retry returns to a backend once all have been tried', async () => {
  const asked: string[] = [];
  const ask = serviceWith(3, (address) => asked.push(address) === 3);
  expect(await ask()).toBe(200);
  expect(asked.slice(0, 2).sort()).toEqual(['a', 'b']);
});

it('the retries of a request count once towards a breaker', async () => {
  const ask = serviceWith(3, () => false);
  ask.service.update([{ address: 'a' }]);
  await Promise.all([1, 2, 3, 4].map(() => expect(ask()).rejects.toThrow('a is down')));
  expect(ask.service.status()).toEqual({ a: 'closed' });
});

it('a fallback connection keeps its backend for as long as that is listed', async () => {
  const asked: string[] = [];
  const ask = serviceWith(1, (address) => asked.push(address) > 0);
  const [a, b] = [{ address: 'a' }, { address: 'b' }];
  const reached = async (healthy: Backend[], listed: Backend[]) => {
    ask.service.update(healthy, listed);
    for (const key of 'abcdefgh') await ask({ method: 'POST', path: `/?ds_fallback=${key}` });
    return [...new Set(asked.splice(0))];
  };
  expect(await reached([a], [a])).toEqual(['a']);
  expect(await reached([a, b], [a, b])).toEqual(['a']);
  expect(await reached([b], [a, b])).toEqual(['a']);
  expect(await reached([b], [b])).toEqual(['b']);
});
