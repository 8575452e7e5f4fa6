import type { RedisClient } from '../../src/redis.ts';

/** A client whose scripts read the time from `nowMs` instead of the server's clock. */
export function withManualTime(client: RedisClient, nowMs: () => number): RedisClient {
  // The server knows a script by the hash of its text, so the limiter must always send the text.
  const byHash = () => Promise.reject(new Error('NOSCRIPT'));
  const byText = (script: string, ...given: unknown[]): Promise<unknown> => {
    const time = `{ ${Math.floor(nowMs() / 1_000)}, ${(nowMs() % 1_000) * 1_000} }`;
    return Reflect.apply(client.eval, client, [
      script.replace("redis.call('TIME')", time),
      ...given,
    ]);
  };
  return 'evalsha' in client
    ? { eval: byText, evalsha: byHash }
    : { eval: byText, evalSha: byHash };
}
