/** Common mistakes in user functions. Each causes a clear error and changes nothing. */
import { ManualClock } from '@ds/clock/memory';
import { type Journal, JournalError, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { type AggregateOptions, aggregate, openEventStore, projection } from '../../src/index.ts';
import { order, payment, place } from './shop.ts';

type Loose = AggregateOptions<unknown, unknown, { readonly type: string }>;

async function refusalOf(options: Partial<Record<keyof Loose, unknown>>): Promise<string> {
  const store = new MemoryStore();
  const events = await openEventStore({ store });
  const good = {
    initialState: { n: 0 },
    decide: () => ({ type: 'done' }),
    evolve: (s: unknown) => s,
  };
  const kind = aggregate('thing', { ...good, ...options } as Loose);
  const message = await events.execute(kind, '1', {}).then(
    () => 'taken',
    (error: Error) => `${error.name}: ${error.message}`,
  );
  await events.close();
  const journal = await openJournal({ store });
  expect(message === 'taken' ? 0 : await journal.head('thing/1')).toBe(0);
  await journal.close();
  return message;
}

it('an asynchronous decide is rejected, and its failure is reported once', async () => {
  const decide = async () => Promise.reject(new Error('away'));
  expect(await refusalOf({ decide })).toMatch(/^TypeError: decide of 'thing' must be synchronous/);
});

it('decide must return events', async () => {
  const wrong = [undefined, null, 'done', { kind: 'done' }, [{ type: 'done' }, undefined]];
  for (const returned of wrong) {
    const message = await refusalOf({ decide: () => returned });
    expect(message).toMatch(/^TypeError: decide of 'thing' must return an event/);
  }
  expect(await refusalOf({ decide: () => [] })).toBe('taken');
});

it('events and states must be JSON data', async () => {
  const at = new Date(0);
  expect(await refusalOf({ decide: () => ({ type: 'done', in: [{ at }] }) })).toBe(
    "TypeError: decide of 'thing': the event.in[0].at must be what JSON can hold, " +
      'got a Date; take its toISOString()',
  );
  expect(await refusalOf({ evolve: () => ({ seen: new Set() }) })).toMatch(
    /the state\.seen must be/,
  );
  expect(() => aggregate('a', { initialState: new Map() } as never)).toThrow(TypeError);
});

it('evolve must return a state and must not mutate the old one', async () => {
  expect(await refusalOf({ evolve: () => undefined })).toMatch(/returned undefined for 'done'/);
  const evolve = (state: { n: number }) => {
    state.n += 1;
    return state;
  };
  expect(await refusalOf({ evolve })).toMatch(
    /^TypeError: Cannot assign to read only property 'n'/,
  );
});

it('a state that nests deeper with each event is rejected before it becomes unreadable', async () => {
  const store = new MemoryStore();
  const diary = aggregate('diary', {
    initialState: {} as object,
    decide: () => ({ type: 'written' }),
    evolve: (before) => ({ before }),
  });
  const events = await openEventStore({ store });
  for (let i = 0; i < 100; i += 1) await events.execute(diary, '1', {});
  await expect(events.execute(diary, '1', {})).rejects.toThrow('nested more than 100 deep');
  await events.close();
  const again = await openEventStore({ store });
  expect((await again.load(diary, '1')).version).toBe(100);
  await again.close();
});

it('empty events are stored, and an oversized one fails only its own command', async () => {
  const store = new MemoryStore({ maxValueBytes: 1_000 });
  const note = aggregate('note', {
    initialState: 0,
    decide: ({ text }: { readonly text?: string }) => ({ type: 'noted', text }),
    evolve: (state) => state + 1,
  });
  const events = await openEventStore({ store });
  const ends = await Promise.allSettled(
    [{}, { text: 'x'.repeat(2_000) }, { text: '' }].map((command) => {
      return events.execute(note, '1', command);
    }),
  );
  expect(ends.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  expect(String((ends[1] as PromiseRejectedResult).reason)).toMatch(/allows 1000 per value/);
  expect((await events.load(note, '1')).state).toBe(2);
  await events.close();
});

it('duplicate names are rejected', async () => {
  const store = new MemoryStore();
  const options = { of: payment, initialValue: 0, project: () => {} };
  const twice = [projection('sum', options), projection('sum', options)];
  await expect(openEventStore({ store, projections: twice })).rejects.toThrow("named 'sum'");
  const events = await openEventStore({ store });
  await events.execute(payment, '1', { amount: 1 });
  const other = aggregate('payment', { initialState: 0, decide: () => [], evolve: (s) => s });
  await expect(events.load(other, '1')).rejects.toThrow("two aggregates are named 'payment'");
  await expect(openEventStore({ store })).rejects.toThrow('share it or close it');
  await expect(events.model(twice[0]!)).rejects.toThrow(
    'pass it in the projections of openEventStore',
  );
  await events.close();
});

it('mutating a command after execute does not affect the decision', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const lists = aggregate('list', {
    initialState: [] as readonly string[],
    decide: ({ items }: { readonly items: string[] }) => ({ type: 'added', items }),
    evolve: (state, { items }) => [...state, ...items],
  });
  const events = await openEventStore({ store, journal });
  const command = { items: ['a'] };
  const executing = events.execute(lists, '1', command);
  command.items.push('b');
  // A competing append forces a second decision.
  await journal.append([
    { stream: 'list/1', records: [{ type: 'added', data: { items: ['x'] } }] },
  ]);
  command.items.push('c');
  expect((await executing).state.filter((item) => item !== 'x')).toEqual(['a']);
  const sort = aggregate('sorted', {
    initialState: 0,
    decide: ({ items }: { readonly items: string[] }) => ({ type: 'first', item: items.sort()[0] }),
    evolve: (state) => state + 1,
  });
  await expect(events.execute(sort, '1', { items: ['b', 'a'] })).rejects.toThrow(/read only/);
  const circle = { items: ['a'], at: new Date(5), in: new Map([['k', new Set([1])]]), self: {} };
  circle.self = circle;
  expect((await events.execute(lists, '2', circle)).state).toEqual(['a']);
  await events.close();
  await journal.close();
});

it('an onProblem that throws stops nothing', async () => {
  const warnings = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const clock = new ManualClock();
  let isBroken = true;
  const sum = projection('sum', {
    of: payment,
    initialValue: 0,
    project: (model, { amount }) => {
      if (isBroken) throw new Error('mend me');
      model.update('all', (before) => before + amount);
    },
  });
  for (const onProblem of [
    () => {
      throw new Error('the pager is off');
    },
    async () => Promise.reject(new Error('the pager is off')),
  ]) {
    isBroken = true;
    const store = new MemoryStore();
    const events = await openEventStore({ store, projections: [sum], onProblem, clock });
    const { position } = await events.execute(payment, '1', { amount: 5 });
    await vi.waitFor(() => expect(events.status().projections[0]?.problem).toBeDefined(), 60_000);
    isBroken = false;
    await vi.waitFor(() => {
      clock.advance(1_000);
      expect(events.status().projections[0]?.problem).toBeUndefined();
    }, 60_000);
    expect((await events.model(sum, { after: position })).get('all')).toBe(5);
    await events.close();
    expect(warnings.mock.lastCall?.[0]).toMatch(/mend me.*onProblem threw: the pager is off/);
    warnings.mockClear();
  }
  warnings.mockRestore();
});

it('an event that the journal rejects fails only its own command', async () => {
  const store = new MemoryStore();
  const sound = await openJournal({ store });
  const append: Journal['append'] = async (writes, options) => {
    const isRefused = writes.some(({ records }) => {
      return records.some(({ data }) => (data as { amount?: number }).amount === 13);
    });
    if (isRefused) throw new JournalError('JOURNAL_REFUSED', 'no 13 here');
    return sound.append(writes, options);
  };
  const journal = new Proxy(sound, {
    get: (target, name) => {
      if (name === 'append') return append;
      const value = Reflect.get(target, name) as unknown;
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const events = await openEventStore({ store, journal });
  const ends = await Promise.allSettled(
    [1, 13, 2].map((amount) => events.execute(payment, '1', { amount })),
  );
  expect(ends.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  await events.close();
  await sound.close();
});

it('no call hangs after close', async () => {
  const events = await openEventStore({ store: new MemoryStore() });
  const last = events.execute(order, '1', place(1));
  const closing = events.close();
  expect((await last).version).toBe(1);
  await closing;
  const closed = { code: 'EVENTSTORE_CLOSED' };
  await expect(events.execute(order, '2', place(1))).rejects.toMatchObject(closed);
  await expect(events.load(order, '1')).rejects.toMatchObject(closed);
  await events.close();
});

it('names are measured in stored bytes, so that none is rejected later', async () => {
  const longest = 'ü'.repeat(50);
  const make = (name: string) =>
    aggregate(name, { initialState: 0, decide: () => ({ type: 'done' }), evolve: (n) => n + 1 });
  expect(() => make(`${longest}x`)).toThrow('aggregate: the name must be');
  const project = () => {};
  const all = make(longest);
  const named = projection(longest, { of: all, initialValue: 0, project });
  const problems: unknown[] = [];
  const events = await openEventStore({
    store: new MemoryStore(),
    projections: [named],
    onProblem: (problem) => problems.push(problem),
  });
  const id = 'ü'.repeat(64);
  const { position } = await events.execute(all, id, {}, { id });
  await events.model(named, { after: position });
  for (const bad of [`${id}x`, 'a\0', '\ud800']) {
    await expect(events.execute(all, bad, {})).rejects.toThrow('execute: the id must be');
    await expect(events.execute(all, id, {}, { id: bad })).rejects.toThrow('execute: id must be');
  }
  await events.close();
  expect(problems).toEqual([]);
});

it('an inline projection is rejected if the journal is in another store', async () => {
  const all = aggregate('a', {
    initialState: 0,
    decide: () => ({ type: 'done' }),
    evolve: (n) => n,
  });
  const named = { of: all, initialValue: 0, project: () => {} };
  const store = new MemoryStore();
  await using journal = await openJournal({ store: new MemoryStore() });
  const inline = projection('inline', { ...named, inline: true });
  await expect(openEventStore({ store, journal, projections: [inline] })).rejects.toThrow(
    "inline projection 'inline' requires a journal in the same store",
  );
  // An asynchronous projection may use any store.
  const later = projection('later', named);
  await (await openEventStore({ store, journal, projections: [later] })).close();
});
