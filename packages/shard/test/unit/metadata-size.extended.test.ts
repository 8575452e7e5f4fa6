/** Metadata depends on the current shards, not on past restarts or disks. */
import { expect, it } from 'vitest';
import { shop } from './machines.ts';

const RESTARTS = 3_000;
const REPLACEMENTS = 200;

it(`after ${RESTARTS} restarts and ${REPLACEMENTS} disk replacements, a put writes at most twice the bytes of the first`, async () => {
  const { m, a, b, open, pass, kv: initial } = await shop();
  let kv = initial;
  const written = (): number => m.bytesWritten() + a.bytesWritten() + b.bytesWritten();
  /** Includes the watermarks that follow the put. */
  const put = async (): Promise<number> => {
    await pass(2_000);
    const before = written();
    await kv.put('pear', 'value');
    await pass(2_000);
    return written() - before;
  };

  const first = await put();
  for (let step = 0; step < RESTARTS + REPLACEMENTS; step += 1) {
    if (step % 16 === 15) {
      await b.restore();
      await kv.replaceShard('b', { kv: b.kv, acceptDataLoss: true });
    } else {
      await kv.close();
      await b.restore(b.backUp());
      kv = await open();
    }
    await put();
  }
  const last = await put();

  expect(last).toBeLessThanOrEqual(2 * first);
  await kv.close();
});
