import { Cache } from '@ds/cache';
import { expect, it } from 'vitest';
import { splitOptions } from '../../src/api/thread/forward-method.ts';

it("the fields of a loader's context stay on the calling thread", async () => {
  const [sent, kept] = await new Cache<string, [unknown, object]>({ maxEntries: 1 }).fetch(
    'a',
    (_, context) => splitOptions('put', { ...context, ifVersion: 3 }),
  );
  expect(sent).toStrictEqual({ ifVersion: 3 });
  expect(kept).toEqual({ signal: expect.any(AbortSignal) });
});
