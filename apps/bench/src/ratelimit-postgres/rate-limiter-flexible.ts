/** A fixed window by the client's clock, with one prepared upsert for each decision. */
import { peer, peerVersion } from '../contender.ts';
import { LIMIT, run, WINDOW_MS } from './load.ts';

interface Limiter {
  consume(key: string): Promise<object>;
}

const { RateLimiterPostgres } = await peer<{
  RateLimiterPostgres: new (options: object, onReady: (error?: Error) => void) => Limiter;
}>('rate-limiter-flexible');

await run<object>({
  name: 'rate-limiter-flexible',
  version: peerVersion('rate-limiter-flexible'),
  configuration: 'RateLimiterPostgres, defaults',
  async open(storeClient, tableName) {
    const options = { storeClient, tableName, points: LIMIT, duration: WINDOW_MS / 1_000 };
    const limiter = await new Promise<Limiter>((resolve, reject) => {
      const created = new RateLimiterPostgres(options, (error) =>
        error ? reject(error) : resolve(created),
      );
    });
    return {
      decide: (key) => limiter.consume(key),
      table: tableName,
      fill: `INSERT INTO ${tableName}
        SELECT 'rlflx:' || key, ${LIMIT / 10}, ${Date.now() + WINDOW_MS} FROM keys`,
    };
  },
});
