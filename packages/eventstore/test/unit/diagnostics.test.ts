import { recordEvents, recordOperations } from '@ds/internal/channels';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openEventStore, projection } from '../../src/index.ts';
import { order, payment, place } from './shop.ts';

it('each command of a batch is an operation with its own outcome', async () => {
  const commands = recordOperations('ds:eventstore:command');
  const events = await openEventStore({ store: new MemoryStore() });
  const placed = events.execute(order, '1', place(5));
  const error = await events.execute(order, '1', place(5)).catch((reason: unknown) => reason);
  await placed;
  const facts = { stream: 'order/1', category: 'order' };
  expect(commands.all).toEqual([
    { facts, outcome: { failed: false, facts: { attempts: 1, events: 1 } } },
    { facts, outcome: { failed: true, error, facts: { attempts: 1 } } },
  ]);
  await events.close();
});

it('a version conflict is published, and the command is retried in its own scope', async () => {
  const commands = recordOperations('ds:eventstore:command');
  const conflicts = recordEvents('ds:eventstore:conflict');
  const journal = await openJournal({ store: new MemoryStore() });
  const append = journal.append.bind(journal);
  const scopes: unknown[] = [];
  journal.append = async (...given) => {
    // Another writer appends first.
    if (scopes.push(commands.current()) === 1) await append(...given);
    return append(...given);
  };
  const events = await openEventStore({ store: new MemoryStore(), journal });
  await events.execute(payment, '1', { amount: 5 });
  expect(conflicts).toEqual([{ stream: 'payment/1', category: 'payment' }]);
  expect(commands.all).toMatchObject([{ outcome: { facts: { attempts: 2, events: 1 } } }]);
  expect(scopes).toEqual([commands.all[0], commands.all[0]]);
  await events.close();
  await journal.close();
});

it('the failure of a projection is published', async () => {
  const failures = recordEvents('ds:eventstore:projection-failed');
  const broken = projection('broken', {
    of: order,
    initialValue: 0,
    project: () => {
      throw new Error('a bug');
    },
  });
  const events = await openEventStore({
    store: new MemoryStore(),
    projections: [broken],
    onProblem: () => {},
  });
  const { position } = await events.execute(order, '1', place(5));
  const error = await events.model(broken, { after: position }).catch((reason: unknown) => reason);
  expect(failures[0]).toEqual({ projection: 'broken', error });
  await events.close();
});
