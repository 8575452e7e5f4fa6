import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openEventStore, type Projection, projection } from '../../src/index.ts';
import { order, payment } from './shop.ts';

/** A projection that sums in a different unit per application version. */
function sumOf(unit: number, inline: boolean): Projection<number> {
  return projection('sum', {
    of: payment,
    inline,
    initialValue: 0,
    project: (model, { amount }) => model.update('sum', (sum) => sum + amount * unit),
  });
}

for (const inline of [false, true]) {
  it(`a read model is rebuilt beside the running one, ${inline ? '' : 'not '}inline`, async () => {
    const store = new MemoryStore();
    const journal = await openJournal({ store });
    const stream = (i: number) => `payment/${i}`;
    const records = Array.from({ length: 500 }, () => ({ type: 'paid', data: { amount: 1 } }));
    for (let i = 0; i < 10; i += 1) await journal.append([{ stream: stream(i), records }]);
    const first = sumOf(1, inline);
    const before = await openEventStore({ store, journal, projections: [first] });
    expect((await before.model(first, { after: 5_000 })).get('sum')).toBe(5_000);
    await before.close();

    const sum = sumOf(100, inline);
    const events = await openEventStore({ store, journal, projections: [sum] });
    const model = await events.model(sum);
    const seen: unknown[] = [];
    const commands: Promise<unknown>[] = [];
    await events.rebuild(sum, {
      onProgress: ({ position, end }) => {
        seen.push([position, end, model.get('sum')! >= 5_000 && model.get('sum')! < 500_000]);
        // Commands run during the rebuild.
        commands.push(events.execute(payment, `${position}`, { amount: 1 }));
      },
    });
    expect(seen.slice(0, 5)).toEqual([1, 2, 3, 4, 5].map((page) => [page * 1_000, 5_000, true]));
    await Promise.all(commands);
    const { position } = await events.execute(payment, 'last', { amount: 1 });
    const total = 100 * (5_001 + commands.length);
    expect((await events.model(sum, { after: position })).get('sum')).toBe(total);
    expect(model.get('sum')).toBe(total);
    await events.close();

    const again = await openEventStore({ store, journal, projections: [sum] });
    expect((await again.model(sum)).get('sum')).toBe(total);
    // The old generation is removed.
    expect([...store.range({ prefix: Uint8Array.of(0xff, 0x65, 4) })].length).toBe(1);
    await again.close();
    await journal.close();
  });
}

it('a failed or aborted rebuild leaves the current read model intact', async () => {
  const store = new MemoryStore();
  let isBroken = false;
  const fragile = projection('fragile', {
    of: payment,
    initialValue: 0,
    project: (model, { amount }) => {
      if (isBroken) throw new Error('bad luck');
      model.update('sum', (sum) => sum + amount);
    },
  });
  const events = await openEventStore({ store, projections: [fragile] });
  const { position } = await events.execute(payment, 'a', { amount: 7 });
  const model = await events.model(fragile, { after: position });
  isBroken = true;
  const failure = { code: 'EVENTSTORE_PROJECTION_FAILED' };
  await expect(events.rebuild(fragile)).rejects.toMatchObject(failure);
  isBroken = false;
  const controller = new AbortController();
  const broken = events.rebuild(fragile, {
    signal: controller.signal,
    onProgress: () => controller.abort(new Error('enough')),
  });
  await expect(events.rebuild(fragile)).rejects.toThrow('is already being rebuilt');
  await expect(broken).rejects.toThrow('enough');
  expect(model.get('sum')).toBe(7);
  expect([...store.range({ prefix: Uint8Array.of(0xff, 0x65, 4) })].length).toBe(1);
  await events.close();
});

it('a rebuild does not lose events that retention has removed', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const sum = sumOf(1, false);
  const events = await openEventStore({ store, journal, projections: [sum] });
  let after = 0;
  for (let i = 0; i < 5; i += 1) {
    ({ position: after } = await events.execute(payment, 'a', { amount: 1 }));
  }
  const model = await events.model(sum, { after });
  await journal.retain('payment/a', { maxRecords: 2 });
  await expect(events.rebuild(sum)).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
  expect(model.get('sum')).toBe(5);
  await events.close();
  await journal.close();
});

it('an expired tombstone does not prevent a rebuild', async () => {
  const store = new MemoryStore();
  const clock = new ManualClock({ wallMs: 1_000 });
  const journal = await openJournal({ store, clock });
  const sum = { ...sumOf(1, false), forget() {} };
  const all = projection('all', {
    of: [payment, order],
    initialValue: 0,
    project: (model) => model.update('events', (count) => count + 1),
    forget() {},
  });
  const events = await openEventStore({ store, journal, projections: [sum, all] });
  for (const id of ['first', 'second']) {
    const { position } = await events.execute(payment, id, { amount: 1 });
    await events.delete(payment, id);
    for (const each of [sum, all]) await events.model(each, { after: position });
    clock.advance(31 * 24 * 3_600_000);
  }
  await events.execute(payment, 'kept', { amount: 5 });
  await events.rebuild(sum);
  await events.rebuild(all);
  expect((await events.model(sum)).get('sum')).toBe(5);
  expect((await events.model(all)).get('events')).toBe(1);
  await events.close();
  await journal.close();
});

it('a dropped projection no longer holds back retention', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const sum = sumOf(1, false);
  const before = await openEventStore({ store, journal, projections: [sum] });
  await before.model(sum, { after: (await before.execute(payment, 'a', { amount: 1 })).position });
  await expect(before.drop('sum')).rejects.toThrow('in use');
  await before.close();

  const events = await openEventStore({ store, journal });
  for (let i = 0; i < 5; i += 1) await events.execute(payment, 'a', { amount: 1 });
  expect(await journal.retain('payment/a', { maxRecords: 2 })).toBe(1);
  await events.drop('sum');
  await events.drop('sum');
  expect(await journal.retain('payment/a', { maxRecords: 2 })).toBe(3);
  expect([...store.range({ prefix: Uint8Array.of(0xff, 0x65) })]).toEqual([]);
  await events.close();
  await journal.close();
});
