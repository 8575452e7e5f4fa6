import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

it('a loader that schedules its own refresh retains no old values', async () => {
  const cache = new Cache<string, object>({ maxEntries: 9 });
  const values: WeakRef<object>[] = [];

  const retained = await new Promise<number>((resolve, reject) => {
    function load(): object {
      const value = {};
      values.push(new WeakRef(value));
      setImmediate(values.length < 100 ? refresh : count);
      return value;
    }
    function refresh(): void {
      cache.expire('rates');
      cache.fetch('rates', load).catch(reject);
    }
    function count(): void {
      collectGarbage();
      resolve(values.filter((value) => value.deref()).length);
    }
    refresh();
  });
  expect(retained).toBeLessThan(5);
});
