/** A read model is what the current code makes of all events, unless a `revision` says otherwise. */
import { checksumOfCode } from '@ds/internal';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished } from 'vitest';
import { aggregate, type Model, openEventStore, projection } from '../../src/index.ts';
import { nameKey, SPACE } from '../../src/keys.ts';
import { payment } from './shop.ts';

type Paid = { readonly amount: number };
let projected = 0;
const single = (model: Model<number>, { amount }: Paid) => {
  projected += 1;
  model.update('all', (sum) => sum + amount);
};
const double = (model: Model<number>, { amount }: Paid) =>
  model.update('all', (sum) => sum + 2 * amount);
const inCents = aggregate('payment', {
  initialState: 0,
  decide: ({ amount }: Paid) => ({ type: 'paid', amount }),
  evolve: (state) => state,
  upcast: {
    paid: [(event) => ({ type: 'paid', amount: 100 * (event as unknown as Paid).amount })],
  },
});

describe.each([false, true])('inline: %s', (inline) => {
  /** Five payments of 1 have been projected by `single`. */
  async function setUp(first = {}) {
    const store = new MemoryStore();
    const journal = await openJournal({ store });
    onTestFinished(() => journal.close());
    const records = new Array(5).fill({ type: 'paid', data: { amount: 1 } });
    await journal.append([{ stream: 'payment/ada', records }]);
    const deploy = async (options = {}) => {
      const base = { of: payment, initialValue: 0, project: single, inline };
      const sum = projection('sum', { ...base, ...options });
      await using events = await openEventStore({
        store,
        journal,
        projections: [sum],
        onProblem() {},
      });
      return (await events.model(sum)).get('all');
    };
    await deploy(first);
    projected = 0;
    return { store, journal, deploy };
  }

  it.each([
    ['project', { project: double }, 10],
    ['initialValue', { initialValue: 7 }, 12],
    ['an upcaster', { of: inCents }, 500],
  ])('a change of %s rebuilds the read model, and so does its rollback', async (_, change, sum) => {
    const { deploy } = await setUp();
    expect([await deploy(change), await deploy()]).toEqual([sum, 5]);
  });

  it('the same code rebuilds nothing, and a change of forget does', async () => {
    const { deploy } = await setUp();
    expect([await deploy(), projected]).toEqual([5, 0]);
    expect([await deploy({ forget() {} }), projected]).toEqual([5, 5]);
  });

  it('a revision decides instead of the code', async () => {
    const { deploy } = await setUp();
    expect(await deploy({ project: double, revision: 0 })).toBe(5);
    expect(await deploy({ project: double, revision: 1 })).toBe(10);
    expect(await deploy({ revision: 1 })).toBe(10);
    expect(await deploy()).toBe(5);
  });

  it('a read model without a version of its code is kept, until the code changes', async () => {
    const { store, deploy } = await setUp();
    await store.write([{ type: 'delete', key: nameKey(SPACE.code, 'sum') }]);
    expect([await deploy(), projected]).toEqual([5, 0]);
    expect(await deploy({ project: double })).toBe(10);
  });

  it.each([false, true])(
    'after retention, changed code needs a revision; acceptsTrimmedHistory: %s',
    async (acceptsTrimmedHistory) => {
      const { journal, deploy } = await setUp({ acceptsTrimmedHistory });
      await journal.retain('payment/ada', { maxRecords: 2 });
      const changed = { project: double, acceptsTrimmedHistory };
      await expect(deploy(changed)).rejects.toThrow(/code of projection 'sum'.*revision: 0/);
      expect(await deploy({ ...changed, revision: 0 })).toBe(5);
      expect(await deploy({ ...changed, revision: 1, acceptsTrimmedHistory: true })).toBe(4);
    },
  );
});

it('the checksum of a source text has its golden value, or an upgrade would rebuild', () => {
  const functionOf = new Function('return (sum) => sum + "é"');
  expect(checksumOfCode([0, functionOf(), undefined, [[]]])).toBe('37-2653622383');
});
