import { setImmediate } from 'node:timers/promises';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { aggregate, openEventStore, projection } from '../../src/index.ts';

const page = aggregate('page', {
  initialState: {},
  decide: (_: object) => ({ type: 'visited' }),
  evolve: (state) => state,
});
const visits = projection('visits', {
  of: page,
  initialValue: 0,
  project: (model) => model.update('all', (count) => count + 1),
});

it('a projection that close has stopped waiting for leaves the reopened store alone', async () => {
  await using journal = await openJournal({ store: new MemoryStore() });
  const store = new MemoryStore();
  const onProblem = vi.fn();
  const open = () => openEventStore({ store, journal, projections: [visits], onProblem });

  const heldPages: (() => void)[] = [];
  const read = journal.read.bind(journal);
  const slow = vi.spyOn(journal, 'read').mockImplementation(async function* (options) {
    for await (const records of read(options)) {
      if (options?.category && !options.limit) await new Promise<void>((go) => heldPages.push(go));
      yield records;
    }
  });

  const first = await open();
  const { position } = await first.execute(page, 'home', {});
  const rebuilding = first.rebuild(visits);
  while (heldPages.length < 2) await setImmediate();
  await first.close({ signal: AbortSignal.abort() });
  slow.mockRestore();

  const second = await open();
  await second.rebuild(visits);
  const write = vi.spyOn(store, 'write');
  for (const go of heldPages) go();
  await expect(rebuilding).rejects.toMatchObject({ code: 'EVENTSTORE_CLOSED' });
  expect(write).not.toHaveBeenCalled();
  await second.close();

  await using third = await open();
  expect((await third.model(visits, { after: position })).get('all')).toBe(1);
  expect(onProblem).not.toHaveBeenCalled();
});

it('an idle event store that closes with an aborted signal reports no problem', async () => {
  const onProblem = vi.fn();
  const projections = ['a', 'b', 'c'].map((name) =>
    projection(name, {
      of: page,
      initialValue: 0,
      project: (model) => model.update('all', () => 1),
    }),
  );
  const events = await openEventStore({ store: new MemoryStore(), projections, onProblem });
  const { position } = await events.execute(page, 'home', {});
  for (const each of projections) await events.model(each, { after: position });

  await events.close({ signal: AbortSignal.abort() });
  await setImmediate();
  expect(onProblem).not.toHaveBeenCalled();
});
