/** Workers with different definitions, on a journal without transactions like that of a cluster. */
import { type Journal, openJournal } from '@ds/journal';
import { describe, expect, it, vi } from 'vitest';
import { fromSignature, signatureOf } from '../../src/definition/outline.ts';
import { type Definition, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

const LEASE_MS = 300;
const step = { run: () => 'done', compensate: null };
const positive = (amount: unknown): number => {
  if (Number(amount) > 0) return Number(amount);
  throw new RangeError('not positive');
};
const first = saga('order').signal('paid');
const second = saga('order', { version: 2 }).signal('paid', { check: positive }).step('mail', step);

async function shared() {
  const place = new Fixture({ sagas: [], leaseMs: LEASE_MS });
  const inner = await openJournal({ store: place.store, clock: place.clock });
  const heartbeats = { areLost: false };
  const join = (...sagas: Definition[]) => {
    const journal = {
      store: null,
      append: (writes, options) => {
        expect(options?.with).toBeUndefined();
        const isHeartbeat = writes[0]!.records[0]!.type === 'alive';
        if (isHeartbeat && heartbeats.areLost) return Promise.reject(new Error('no route'));
        return inner.append(writes, options);
      },
      read: (options) => inner.read(options),
      head: (stream) => inner.head(stream),
      retain: (stream, limits) => inner.retain(stream, limits),
      deleteStream: (...args) => inner.deleteStream(...args),
    } as Journal;
    return place.openBeside({ journal, sagas });
  };
  const pass = async (leases: number): Promise<void> => {
    for (let beat = 0; beat < 3 * leases; beat += 1) await place.clock.run(LEASE_MS / 3);
  };
  return { place, inner, join, pass, heartbeats };
}

describe('during a rolling deploy', () => {
  it('an old worker accepts signals and repeated starts, and the owner checks payloads', async () => {
    const { place, join } = await shared();
    const [old, fresh] = [await join(first), await join(first, second)];
    await place.until(fresh.start(second, 'o'));
    const run = await place.until(old.start(first, 'o'));
    await place.until(old.signal('o', 'paid', -1));
    await place.until(old.signal('o', 'paid', '7'));
    expect(await place.until(run.result())).toEqual({ paid: 7, mail: 'done' });
    expect(await place.until(old.describe('o'))).toMatchObject({ version: 2, state: 'ended' });
  });

  it('a saga that was parked after a rollback resumes when its version returns', async () => {
    const { place, join, pass } = await shared();
    const [old, fresh] = [await join(first), await join(first, second)];
    await place.until(fresh.start(second, 'o'));
    await place.until(fresh.close());
    await place.until(old.signal('o', 'paid', 7));
    await pass(8);
    expect(await old.list({ state: 'parked' })).toMatchObject([{ id: 'o' }]);
    await join(first, second);
    await pass(1);
    expect(await place.until(old.result('o'))).toEqual({ paid: 7, mail: 'done' });
  });

  it('a waiting saga can be abandoned once no worker has its version', async () => {
    const { place, join, pass } = await shared();
    const [old, fresh] = [await join(first), await join(second)];
    await place.until(old.start(first, 'o'));
    expect((await errorOf(place.until(fresh.abandon('o')))).code).toBe('SAGA_NOT_POSSIBLE');
    await place.until(old.close());
    await pass(1);
    await place.until(fresh.abandon('o'));
    expect(await place.until(fresh.describe('o'))).toMatchObject({ ending: 'abandoned' });
  });
});

it.each([[[]], [[first]]])(
  'a service leaves the sagas of a stopped one alone (%#)',
  async (common) => {
    const { place, join, pass } = await shared();
    const invoice = saga('invoice').sleep('pause', LEASE_MS).step('send', step);
    const [other, billing] = [await join(first), await join(invoice, ...common)];
    await place.until(billing.start(invoice, 'i'));
    await place.until(billing.close());
    await pass(25);
    expect(await other.list({ state: 'asleep' })).toMatchObject([{ id: 'i' }]);
    await join(invoice, ...common);
    expect(await place.until(other.result('i'))).toEqual({ send: 'done' });
  },
);

describe('a client without definitions', () => {
  it.each([true, false])('starts and signals sagas by name (worker alive: %s)', async (isAlive) => {
    const { place, join, pass } = await shared();
    const [client, worker] = [await join(), await join(first, second)];
    if (!isAlive) await place.until(worker.close());
    await pass(1);
    const run = await place.until(client.startByName('order', 'o'));
    await place.until(client.signal('o', 'paid', 7));
    await pass(8);
    if (!isAlive) await join(second);
    expect(await place.until(run.result())).toEqual({ paid: 7, mail: 'done' });
    const error = await errorOf(place.until(client.startByName('other', 'p')));
    expect(error.code).toBe('SAGA_UNKNOWN_DEFINITION');
  });

  it('rebuilds every kind of step from the stored outline', () => {
    const { steps } = saga('all')
      .parallel({
        'a b': (branch) => branch.include('inner', first, () => undefined),
        empty: (branch) => branch,
      })
      .parallel('lines', second, () => [])
      .transaction('local', { run: () => 1, compensate: () => {} })
      .pivot('decide', { run: () => 1 })
      .choice('more', () => 'no', {
        yes: (branch) => branch.sleep('pause', 1).continueAsNew(() => undefined),
        no: (branch) => branch.signal('last', { timeoutMs: 5 }),
      });
    const lines = signatureOf(steps);
    expect(signatureOf(fromSignature('all', 1, lines).steps)).toEqual(lines);
  });
});

it('a worker whose heartbeat is overdue starts no step until it has renewed its lease', async () => {
  const { place, join, pass, heartbeats } = await shared();
  let calls = 0;
  const definition = saga('a').step('one', { run: () => ++calls, compensate: null });
  const worker = await join(definition);
  heartbeats.areLost = true;
  await pass(1);
  const run = await place.until(worker.start(definition, 'a1'));
  await pass(1);
  expect(calls).toBe(0);
  heartbeats.areLost = false;
  expect(await place.until(run.result())).toEqual({ one: 1 });
});

it('a journal without transactions rejects a saga that has one', async () => {
  const { join } = await shared();
  const error = await errorOf(join(saga('a').transaction('local', step)));
  expect(error.message).toMatch(/has the transaction 'local'/);
});

it('a result that is too large for the journal of a cluster fails its step', async () => {
  const { place, join } = await shared();
  const definition = saga('a').step('one', { run: () => 'x'.repeat(1_000_000), compensate: null });
  const run = await place.until((await join(definition)).start(definition, 'a1'));
  expect((await errorOf(place.until(run.result()))).message).toMatch(
    /waits for an operator.* allows 900000/,
  );
});

it('a start by name does not wait for an earlier one whose read gets no answer', async () => {
  const { place, inner, join } = await shared();
  await join(first);
  const web = await join();
  const silence = { [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) };
  const read = vi.spyOn(inner, 'read').mockReturnValueOnce(silence as never);
  void web.startByName('order', 'stuck');
  await place.clock.run(1);
  expect(read.mock.calls[0]).toMatchObject([{ category: 'saga-program' }]);

  expect((await place.until(web.startByName('order', 'next'))).id).toBe('next');
});
