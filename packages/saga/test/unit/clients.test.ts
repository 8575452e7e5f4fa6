/** A client writes no heartbeat, and reads only what concerns it. */
import { readFileSync } from 'node:fs';
import type { Journal } from '@ds/journal';
import { describe, expect, it, vi } from 'vitest';
import { redefineSagas } from '../../src/api/open-sagas.ts';
import { saga } from '../../src/index.ts';
import { LEASE_MS, sharedJournal } from './shared-journal.ts';

const order = saga('order', (ctx) => ctx.receive('card'));
const versionOf = (version: number) => saga('report', { version }, () => version);

async function recordsIn(journal: Journal, prefix: string) {
  const records = (await Array.fromAsync(journal.read())).flat();
  return records
    .filter(({ stream, type }) => stream.startsWith(prefix) && type !== '$deleted')
    .map(({ stream, type, data }) => ({ stream, type, data }));
}
const mailIn = (journal: Journal) => recordsIn(journal, 'saga-receipt/mailbox/');

describe('a client', () => {
  it('has no timer and makes no call while it is idle, also after an order', async () => {
    const { place, journal, join, pass, until } = await sharedJournal();
    const [worker, client] = [await join([order]), await join([])];
    const run = await until(client.startByName('order', 'o'));
    await until(client.signal('o', 'card', 'good'));
    expect(await until(run.result())).toBe('good');
    await until(worker.close());
    await pass(1);

    const calls = (['append', 'read', 'head'] as const).map((name) => vi.spyOn(journal, name));
    expect(place.clock.nextDeadline).toBe(Number.POSITIVE_INFINITY);
    await pass(30);
    for (const call of calls) expect(call).not.toHaveBeenCalled();
  });

  it("reads no more for its order after another client's orders", async () => {
    const readAfter = async (orders: number): Promise<number> => {
      const { counts, join, until } = await sharedJournal();
      const [, busy, quiet] = [await join([order]), await join([]), await join([])];
      for (let id = 0; id < orders; id += 1) await until(busy.startByName('order', `${id}`));
      await until(busy.close());
      const before = counts.recordsRead;
      await until(quiet.startByName('order', 'own'));
      await until(quiet.close());
      return counts.recordsRead - before;
    };
    expect(await readAfter(30)).toBe(await readAfter(1));
  });

  it('shares no request id with another one that has the same random numbers', async () => {
    const { join, until } = await sharedJournal();
    const pair = saga('pair', async (ctx) => [await ctx.receive('n'), await ctx.receive('n')]);
    const run = await until((await join([pair])).start(pair, 'p'));
    const clients = await Promise.all([1, 2].map(() => join([], { random: () => 0 })));
    for (const [n, client] of clients.entries()) await until(client.signal('p', 'n', n));
    expect(await until(run.result())).toEqual([0, 1]);
  });

  it.each([1, 40])('notifies the new owner after a deploy and %i idle leases', async (leases) => {
    const { place, join, pass, until } = await sharedJournal();
    const [old, client] = [await join([order]), await join([])];
    const run = await until(client.startByName('order', 'o'));
    await join([order]);
    await until(old.close());
    await pass(leases);

    // Time stands still, so no heartbeat finds the signal.
    const onResult = vi.fn();
    void client.signal('o', 'card', 'good').then(() => run.result().then(onResult));
    for (let turn = 0; turn < 10; turn += 1) await place.clock.run(0);
    expect(onResult).toHaveBeenCalledWith('good');
  });

  it('starts the version that a deploy has added or withdrawn since its last call', async () => {
    const { join, until } = await sharedJournal();
    const [, client] = [await join([versionOf(9)]), await join([])];
    const start = (id: string) => until(client.startByName('report', id).then((it) => it.result()));
    expect(await start('before')).toBe(9);
    const canary = await join([versionOf(10)]);
    expect(await start('during')).toBe(10);
    await until(canary.close());
    expect(await start('after')).toBe(9);
  });

  it('starts the version that ran last, if no worker is left to report a crash', async () => {
    const { join, pass, until } = await sharedJournal();
    const [stable, canary] = [await join([versionOf(1)]), await join([versionOf(2)])];
    const client = await join([]);
    canary.kill();
    await pass(1);
    await until(stable.close());
    await pass(2);
    await until(client.startByName('report', 'r'));
    await join([versionOf(1)]);
    expect(await until(client.result('r'))).toBe(1);
  });

  it('abandons a saga whose only worker has crashed', async () => {
    const { join, pass, until } = await sharedJournal();
    const [worker, client] = [await join([order]), await join([])];
    await until(worker.start(order, 'o'));
    expect(await until(client.actions('o'))).not.toContainEqual({ name: 'abandon' });
    worker.kill();
    await pass(2);
    expect(await until(client.actions('o'))).toContainEqual({ name: 'abandon' });
    await until(client.abandon('o'));
    expect(await until(client.describe('o'))).toMatchObject({ ending: 'abandoned' });
  });

  it('abandons no saga whose worker is only slow to return after an outage', async () => {
    const { place, join, pass, until } = await sharedJournal();
    const [worker, client] = [await join([order]), await join([])];
    await until(worker.start(order, 'o'));
    const reconnect = worker.cutOff();
    await pass(5);
    place.clock.setTimer(LEASE_MS / 2, reconnect);
    await expect(until(client.abandon('o'))).rejects.toThrow('is not parked');
  });

  it('starts and signals sagas in an old backup, before any worker has opened it', async () => {
    const { place, journal, join, pass, until } = await sharedJournal();
    const [worker, before] = [await join([order]), await join([], { random: () => 0 })];
    await until(before.startByName('order', 'old'));
    // A backup has what a power failure would leave.
    for (const process of [worker, before]) process.kill();
    await place.clock.run(3_600_000);

    const client = await join([], { random: () => 0 });
    await until(client.startByName('order', 'new'));
    for (const id of ['old', 'new']) await until(client.signal(id, 'card', id));
    await join([order]);
    for (const id of ['old', 'new']) expect(await until(client.result(id))).toBe(id);
    await pass(15);
    expect(await until(mailIn(journal))).toEqual([]);
  });

  it('keeps the order of its signals, and sends them before it closes', async () => {
    const { join, until } = await sharedJournal();
    const pair = saga('pair', async (ctx) => [await ctx.receive('n'), await ctx.receive('n')]);
    const [worker, client] = [await join([pair]), await join([])];
    const run = await until(worker.start(pair, 'p'));
    await until(
      Promise.all([client.signal('p', 'n', 1), client.signal('p', 'n', 2), client.close()]),
    );
    expect(await until(run.result())).toEqual([1, 2]);
  });

  it('becomes a worker when it is given a definition', async () => {
    const { join, until } = await sharedJournal();
    await until((await join([versionOf(1)])).close());
    const client = await join([]);
    const run = await until(client.startByName('report', 'r'));
    await until(redefineSagas(client, [versionOf(1)]));
    expect(await until(run.result())).toBe(1);
  });
});

describe('a mailbox', () => {
  it('is trimmed while its worker lives', async () => {
    const { journal, join, pass, until } = await sharedJournal();
    const [, client] = [await join([order]), await join([])];
    for (const id of ['a', 'b', 'c']) await until(client.startByName('order', id));
    expect(await until(mailIn(journal))).toHaveLength(3);
    await pass(11);
    expect(await until(mailIn(journal))).toHaveLength(1);
  });

  it.each([
    ['still owns a saga', 3, order],
    ['had a short life', 0, saga('order', { version: 2 }, (ctx) => ctx.sleep(LEASE_MS))],
  ])('is deleted after the crash of a worker that %s', async (_, leases, definition) => {
    const { journal, join, pass, until } = await sharedJournal();
    const [worker, client] = [await join([definition]), await join([])];
    await until(client.startByName('order', 'o'));
    await pass(leases);
    expect(await until(mailIn(journal))).toHaveLength(1);
    worker.kill();
    await join([definition]);
    await pass(15);
    expect(await until(mailIn(journal))).toEqual([]);
  });

  it('has the records of the golden file, like the stream of the clients', async () => {
    const { journal, join, until } = await sharedJournal();
    const [, client] = [await join([order]), await join([])];
    await until(client.startByName('order', 'o'));
    await until(client.signal('o', 'card', 'good'));
    const prefixes = ['saga-program/', 'saga-receipt/clients', 'saga-receipt/mailbox/'];
    const written = await until(Promise.all(prefixes.map((each) => recordsIn(journal, each))));
    const file = new URL('../golden/clients-1.json', import.meta.url);
    expect(written.flat()).toMatchObject(JSON.parse(readFileSync(file, 'utf8')));
  });
});
