/** Workers that lose their connection to a shared journal, and get it back. */
import { type Journal, openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { type Definition, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

const LEASE_MS = 300;
const order = saga('order')
  .signal('paid')
  .step('ship', { run: () => 'done', compensate: null });

async function shared() {
  const place = new Fixture({ sagas: [], leaseMs: LEASE_MS });
  const inner = await openJournal({ store: place.store, clock: place.clock });
  const join = async (...sagas: Definition[]) => {
    /** `lost` has the record types that cannot be appended. `isDeaf` fails the membership reader. */
    const link = { lost: [] as string[], isDeaf: false };
    const journal = {
      store: null,
      append: async (writes, options) => {
        if (link.lost.includes(writes[0]!.records[0]!.type)) throw new Error('no route');
        return inner.append(writes, options);
      },
      async *read(options) {
        for await (const page of inner.read(options)) {
          if (link.isDeaf && options?.category === 'saga-program') throw new Error('no route');
          yield page;
        }
      },
      head: (stream) => inner.head(stream),
      retain: (stream, limits) => inner.retain(stream, limits),
      deleteStream: (...args) => inner.deleteStream(...args),
    } satisfies Partial<Journal> as unknown as Journal;
    return { link, sagas: await place.openBeside({ journal, sagas }) };
  };
  const pass = async (leases: number): Promise<void> => {
    for (let beat = 0; beat < 3 * leases; beat += 1) await place.clock.run(LEASE_MS / 3);
  };
  return { place, join, pass };
}

it('a signal reaches an owner that the sender wrongly considers dead', async () => {
  const { place, join, pass } = await shared();
  const [client, worker] = [await join(), await join(order)];
  await place.until(worker.sagas.start(order, 'o'));
  worker.link.lost = ['alive'];
  await pass(2);
  await place.until(client.sagas.signal('o', 'paid'));
  worker.link.lost = [];
  await pass(2);
  expect(await place.until(client.sagas.describe('o'))).toMatchObject({ ending: 'completed' });
});

it('a worker that reconnects does not take sagas from a live owner', async () => {
  const { place, join, pass } = await shared();
  const [other, owner] = [await join(order), await join(order)];
  await place.until(owner.sagas.start(order, 'o'));
  await pass(1);
  other.link.isDeaf = true;
  await pass(5);
  await place.until(other.sagas.signal('o', 'paid'));
  await pass(1);
  const types = [];
  for await (const { type } of owner.sagas.history('o')) types.push(type);
  expect(types).toContain('finished');
  expect(types).not.toContain('resumed');
});

it('a worker that was declared dead rejoins, even if its first attempt fails', async () => {
  const { place, join, pass } = await shared();
  const [survivor, worker] = [await join(order), await join(order)];
  worker.link.lost = ['alive', 'joined'];
  await pass(5);
  worker.link.lost = [];
  await place.until(survivor.sagas.close());
  await pass(5);
  await place.until(worker.sagas.start(order, 'o'));
  await place.until(worker.sagas.signal('o', 'paid'));
  await pass(2);
  expect(await place.until(worker.sagas.describe('o'))).toMatchObject({ ending: 'completed' });
});

it('a worker rejoins after an outage so long that its records were deleted', async () => {
  const { place, join, pass } = await shared();
  const [survivor, worker] = [await join(order), await join(order)];
  Object.assign(worker.link, { lost: ['alive', 'joined'], isDeaf: true });
  await pass(25);
  Object.assign(worker.link, { lost: [], isDeaf: false });
  await place.until(survivor.sagas.close());
  await pass(5);
  await place.until(worker.sagas.start(order, 'o'));
  await place.until(worker.sagas.signal('o', 'paid'));
  await pass(2);
  expect(await place.until(worker.sagas.describe('o'))).toMatchObject({ ending: 'completed' });
});

it('a worker that rejoins does not take sagas from a live owner', async () => {
  const { place, join, pass } = await shared();
  const [other, owner] = [await join(order), await join(order)];
  await place.until(owner.sagas.start(order, 'o'));
  other.link.lost = ['alive', 'joined'];
  await pass(5);
  Object.assign(other.link, { lost: [], isDeaf: true });
  await pass(5);
  await place.until(other.sagas.signal('o', 'paid'));
  await pass(1);
  const types = [];
  for await (const { type } of owner.sagas.history('o')) types.push(type);
  expect(types).toContain('finished');
  expect(types).not.toContain('resumed');
});
