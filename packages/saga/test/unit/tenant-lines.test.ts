import { expect, it } from 'vitest';
import { byPosition } from '../../src/core/rank.ts';
import { type OfTenant, TenantLines } from '../../src/workers/lines/tenant-lines.ts';

/** Lines over an index in memory, whose replies take a random number of microtasks. */
function stored() {
  const index = new Map<string, OfTenant[]>();
  const served: OfTenant[] = [];
  const later = async <T>(value: T): Promise<T> => {
    for (let hops = Math.random() * 6; hops > 0; hops -= 1) await undefined;
    return value;
  };
  const lines: TenantLines<OfTenant> = new TenantLines(() => 32, {
    line: (tenant) => (after, limit) => {
      const rest = (index.get(tenant) ?? []).filter(
        (each) => !after || byPosition(each, after) > 0,
      );
      const page = rest.sort(byPosition).slice(0, limit);
      return later(
        page.map(({ id, rankMs }) => ({
          id,
          state: 'ready',
          atMs: 0,
          rank: { name: '', rankMs, tenant },
        })),
      );
    },
    tenants: (after, limit) =>
      later(
        [...index.keys()]
          .filter((name) => name > after)
          .sort()
          .slice(0, limit),
      ),
    onPage(page) {
      for (const { id, rank } of page) {
        const saga = index.get(rank!.tenant!)?.find((each) => each.id === id);
        if (saga) lines.join(saga);
      }
    },
  });

  const store = (tenant: string, id: string, rankMs = 0): OfTenant => {
    const saga = { id, tenant, rankMs, isStored: true };
    index.set(tenant, [...(index.get(tenant) ?? []), saga]);
    return saga;
  };
  const serve = (): void => {
    const saga = lines.first;
    if (saga === undefined) return;
    const rest = index.get(saga.tenant!)!.filter(({ id }) => id !== saga.id);
    if (rest.length > 0) index.set(saga.tenant!, rest);
    else index.delete(saga.tenant!);
    served.push(saga);
    lines.enter(saga.tenant);
    lines.remove(saga.id);
    lines.endTurn(saga.tenant);
    lines.exit(saga.tenant);
  };
  const drain = async (): Promise<void> => {
    while (lines.size > 0 || lines.isCut) await later(serve());
  };
  return { index, served, lines, store, serve, drain };
}

it.each([3, 100, 600])(
  'the lines of %i tenants forget no saga, and keep few in memory',
  async (tenants) => {
    const { index, served, lines, store, serve, drain } = stored();
    for (let n = 0; n < 2_000; n += 1) {
      const tenant = Math.floor(Math.random() * tenants);
      lines.join(store(tenant === 0 ? '' : `t${tenant}`, `${n}`, Math.random()));
      if (Math.random() < 0.3) serve();
      if (Math.random() < 0.01) void lines.findTenants();
      await undefined;
    }
    expect(lines.size).toBeLessThan(tenants === 600 ? 600 : 1_500);

    await drain();
    expect([index.size, served.length]).toEqual([0, 2_000]);
  },
);

it('among more tenants than are in memory, each is served by rank, and none falls two turns behind', async () => {
  const { served, lines, store, drain } = stored();
  const TENANTS = 400;
  for (let n = 0; n < 4 * TENANTS; n += 1)
    store(`t${n % TENANTS}`, `${n}`, 3 - Math.floor(n / TENANTS));
  await lines.load(undefined);
  await drain();

  for (const own of Map.groupBy(served, ({ tenant }) => tenant).values()) {
    expect(own.map(({ rankMs }) => rankMs)).toEqual([0, 1, 2, 3]);
  }
  const ranks = served.map(({ rankMs }) => rankMs);
  expect(ranks.lastIndexOf(0)).toBeLessThan(ranks.indexOf(2));
});

it.each([
  ['', 'a'],
  ['a', 'b'],
  ['b', ''],
])("lines that are loaded after the turn of '%s' go on with '%s'", async (last, next) => {
  const { lines, store } = stored();
  for (const tenant of ['', 'a', 'b']) store(tenant, `of ${tenant}`);
  await lines.load(last);
  expect(lines.first?.tenant).toBe(next);
});
