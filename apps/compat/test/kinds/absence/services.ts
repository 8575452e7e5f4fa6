/** The rows of caches, limiters, idempotent calls and documents. */
import { Cache, memoize, writeAround, writeThrough } from '@ds/cache';
import { openWriteBehind } from '@ds/cache/write-behind';
import { Document, list, lww, map } from '@ds/crdt/document';
import { RateLimiter } from '@ds/ratelimit';
import { type GateOptions, rateLimitFetch } from '@ds/ratelimit/http';
import {
  type IdempotencyStore,
  IdempotentCalls,
  SharedIdempotentCalls,
} from '@ds/resilience/idempotency';
import { MemoryStore } from '@ds/storage/memory';
import { closedLater } from '../names/entrances.ts';
import { gives, MISSING, on, type Row, type Rows, refused, returnsNothing } from './row.ts';

const cached = on(
  () => {
    const cache = new Cache<string, number>({ maxEntries: 10 });
    cache.set('a', 1, { tags: ['tag'] });
    const writes: unknown[] = [];
    return { cache, writes, write: async (...change: unknown[]) => writes.push(change) };
  },
  ({ cache, writes }) => [[...cache], [...writes]],
);

const RATE = { limit: 1, per: 'day' } as const;

const limiter = on(
  () => {
    const each = new RateLimiter(RATE);
    each.decide('ada');
    return each;
  },
  (each) => each.peek('ada').allowed,
);

/** A request must not be exempt because a callback has returned nothing. */
function gate(callback: keyof GateOptions<Request>): Row {
  return refused(new RegExp(`the result of ${callback}\\(\\) must be`), () => {
    const options = { key: () => 'ada', [callback]: returnsNothing };
    const serve = rateLimitFetch(() => new Response(), RATE, options);
    return { call: () => serve(new Request('http://localhost/')) };
  });
}

/** An operation that may have taken effect must not run again. */
function repeatOf(create: () => Pick<IdempotentCalls, 'run'>): Row {
  return refused(/its outcome is unknown/, async () => {
    const calls = create();
    let charges = 0;
    const charge = () => Promise.reject(new Error(`charge ${(charges += 1)} has timed out`));
    const call = () => calls.run('order-17', charge, { isUncertain: returnsNothing });
    await call().catch(() => {});
    return { call, stored: () => charges };
  });
}

function sharedMap(): IdempotencyStore {
  const values = new Map<string, string | undefined>();
  return {
    get: async (key) => values.get(key),
    async compareAndSet(key, expected, next) {
      if (values.get(key) !== expected) return false;
      values.set(key, next);
      return true;
    },
  };
}

const board = on(
  () => {
    const schema = { title: lww(''), cards: list({ id: lww('') }), votes: map(lww(0)) };
    const document = new Document({ schema, replica: 'a' });
    document.assign(() => ({ title: 'plan', cards: [{ id: 'one' }], votes: { ada: 1 } }));
    return document;
  },
  (document) => document.value,
);

export const SERVICES: Rows = {
  'Cache: deleteTag without a tag': refused(
    /the tag must be/,
    cached(({ cache }) => cache.deleteTag(MISSING)),
  ),
  'Cache: fetch without a key': refused(
    /the key must be/,
    cached(({ cache }) => cache.fetch(MISSING, () => 2)),
  ),
  'Cache: resize without its bound': refused(
    /must have a bound/,
    cached(({ cache }) => cache.resize({ maxEntries: MISSING })),
  ),
  'memoize: no result of key': refused(/the result of key\(\) must be/, () => ({
    call: memoize(() => 1, { maxEntries: 1, key: returnsNothing }),
  })),
  'writeThrough: set without a value': refused(
    /use delete/,
    cached(({ cache, write }) => writeThrough(cache, write).set('a', MISSING)),
  ),
  'writeAround: set without a value': refused(
    /use delete/,
    cached(({ cache, write }) => writeAround(cache, write).set('a', MISSING)),
  ),
  'WriteBehind: set without a value': refused(
    /use delete/,
    cached(async ({ cache, write }) =>
      closedLater(await openWriteBehind({ cache, write, store: new MemoryStore() })).set(
        'a',
        MISSING,
      ),
    ),
  ),

  'RateLimiter: reset without a key': refused(
    /the key of a limit/,
    limiter((each) => each.reset(MISSING)),
  ),
  'RateLimiter: decide without its limit': refused(
    /limit must be/,
    limiter((each) => each.decide('ada', { limit: MISSING })),
  ),
  'rateLimitFetch: no result of key': gate('key'),
  'rateLimitFetch: no result of limit': gate('limit'),
  'rateLimitFetch: no result of cost': gate('cost'),

  'IdempotentCalls: no result of isUncertain': repeatOf(
    () => new IdempotentCalls({ store: new MemoryStore(), prefix: 'charges/' }),
  ),
  'SharedIdempotentCalls: no result of isUncertain': repeatOf(
    () => new SharedIdempotentCalls({ store: sharedMap(), prefix: 'charges/' }),
  ),

  'Document: no result of assign': refused(
    /result must be an object/,
    board((each) => each.assign(returnsNothing)),
  ),
  'Document: assign without a field': gives(
    undefined,
    board(
      (each) =>
        void each.assign((state) => ({ ...state, title: MISSING, cards: MISSING, votes: MISSING })),
    ),
  ),
  'Document: assign without an item': refused(
    /an item is undefined/,
    board((each) => each.assign((state) => ({ ...state, cards: state.cards.map(returnsNothing) }))),
  ),
  'ListDraft: delete without an index': refused(
    /delete takes an index/,
    board((each) => each.change(({ cards }) => cards.delete(MISSING))),
  ),
  'MapDraft: set without a value': refused(
    /got undefined/,
    board((each) => each.change(({ votes }) => votes.set('ada', MISSING))),
  ),
};
