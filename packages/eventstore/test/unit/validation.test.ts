import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import * as eventstore from '../../src/index.ts';
import * as testing from '../../src/testing.ts';
import { order, payment, place, sales } from './shop.ts';

const { signal } = new AbortController();
const decide = () => ({ type: 'done' });
const evolve = (state: unknown) => state;
const onProblem = () => {};

sweepValidation(eventstore, {
  EventStoreError: 'made by event stores alone',
  aggregate: {
    args: () => [
      'thing',
      {
        initialState: 0,
        decide,
        evolve,
        upcast: { done: [] },
        snapshotEvery: 9,
        revision: 1,
        upcastSnapshot: evolve,
      },
    ],
    anyKey: ['1.upcast'],
  },
  projection: {
    args: () => [
      'sum',
      {
        of: order,
        initialValue: 0,
        project: () => {},
        forget: () => {},
        inline: true,
        acceptsTrimmedHistory: true,
      },
    ],
    anyKey: ['1.of'],
  },
  PostgresProjection: 'needs a server: see test/postgres',
  openEventStore: {
    args: () => [{ store: new MemoryStore(), projections: [sales], cachedStates: 9, onProblem }],
    anyKey: ['0.projections.0'],
    close: (events: eventstore.EventStore) => events.close(),
    methods: {
      execute: {
        args: () => [payment, '17', { amount: 1 }, { id: 'a', metadata: { by: 'x' }, signal }],
        anyKey: ['0', '2', '3.metadata'],
      },
      load: { args: () => [order, '17', { atMs: 5 }], anyKey: ['0'] },
      snapshot: { args: () => [order, '17'], anyKey: ['0'] },
      delete: { args: () => [order, '17'], anyKey: ['0'] },
      model: { args: () => [sales, { after: 0, signal }], anyKey: ['0'] },
      retire: { args: () => ['former'] },
      drop: { args: () => ['former'] },
      rebuild: { args: () => [sales, { onProgress: () => {}, signal }], anyKey: ['0'] },
    },
  },
});

sweepValidation(testing, {
  given: {
    args: () => [order, { type: 'placed', total: 1, day: 'monday' }],
    anyKey: ['0', '1'],
    methods: { when: { args: () => [place(1)], anyKey: ['0'] } },
  },
});
