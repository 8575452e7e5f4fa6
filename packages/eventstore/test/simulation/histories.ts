/**
 * Generated lives of an application: commands, retention, deletions, restarts, and deploys that
 * change its projections. Whatever a load or a read model answers must equal a replay of everything
 * that happened, and a failure must have a reason in that history.
 */
import { type Journal, openJournal } from '@ds/journal';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect } from 'vitest';
import { aggregate, type EventStore, openEventStore, projection } from '../../src/index.ts';

const KINDS = ['account', 'card'] as const;
const STEPS = 60;
/** What docs/guide.md asks retention to keep: more events than lie between two snapshots. */
const [SNAPSHOT_EVERY, KEPT_EVENTS] = [3, 4];

export interface Counts {
  events: number;
  servedAfterRetention: number;
  refused: number;
}

/** @param isChanged whether `evolve` has another text, with the same effect */
const aggregateOf = (name: string, isChanged: boolean) =>
  aggregate(name, {
    initialState: 0,
    snapshotEvery: SNAPSHOT_EVERY,
    decide: (amount: number) => ({ type: 'moved', amount }),
    evolve: isChanged ? (sum, { amount }) => amount + sum : (sum, { amount }) => sum + amount,
    upcastSnapshot: (sum) => sum,
  });

export async function live(seed: number): Promise<Counts> {
  const random = seededRandom(seed);
  const isShared = seed % 2 === 0;
  const journalStore = new MemoryStore();
  const journal: Journal = await openJournal({ store: journalStore });
  let store = isShared ? new MemoryStore() : journalStore;
  const counts = { events: 0, servedAfterRetention: 0, refused: 0 };
  /** The sum of each stream's events, whether retained or not. */
  const sums = new Map<string, number>();
  const trimmedKinds = new Set<string>();
  let position = 0;
  let isChanged = false;

  /** Opens the event store with other projections, and perhaps another `evolve`. */
  async function deploy() {
    if (random() < 0.2) isChanged = !isChanged;
    const aggregates = new Map(KINDS.map((name) => [name, aggregateOf(name, isChanged)]));
    const kinds = drawOne(random, [['account'], ['account'], ['card'], KINDS, KINDS] as const);
    const inline = !isShared && random() < 0.4;
    const totals = projection(`${drawOne(random, ['a', 'a', 'a', 'b'])} ${inline}`, {
      of: kinds.map((name) => aggregates.get(name)!),
      initialValue: 0,
      inline,
      project: (model, { amount }, { aggregate: kind, id }) =>
        model.update(`${kind}/${id}`, (sum) => sum + amount),
      forget: (model, { aggregate: kind, id }) => model.delete(`${kind}/${id}`),
    });
    const options = { store, journal, holdsRetention: false, onProblem() {} };
    let events: EventStore;
    try {
      events = await openEventStore({ ...options, projections: [totals] });
    } catch (error) {
      expectRefusal(error, kinds);
      return { events: await openEventStore(options), aggregates, kinds, totals: undefined };
    }
    return { events, aggregates, kinds, totals };
  }

  function expectRefusal(error: unknown, kinds: readonly string[]): void {
    if (!kinds.some((kind) => trimmedKinds.has(kind))) throw error;
    expect(error).toMatchObject({ code: 'JOURNAL_REMOVED', message: /acceptsTrimmedHistory/ });
    counts.refused += 1;
  }

  /** @param after none directly after a start, because the process then knows no position */
  async function checkModel(after?: number): Promise<void> {
    const { events, totals, kinds } = app;
    if (totals === undefined) return;
    let found: unknown;
    try {
      const entries = [...(await events.model(totals, { after })).entries()];
      found = Object.fromEntries(entries.map(({ key, value }) => [key, value]));
    } catch (error) {
      return expectRefusal(error, kinds);
    }
    const own = [...sums].filter(([stream]) => kinds.some((kind) => stream.startsWith(kind)));
    expect(found).toEqual(Object.fromEntries(own));
    if (kinds.some((kind) => trimmedKinds.has(kind))) counts.servedAfterRetention += 1;
  }

  let app = await deploy();
  try {
    for (; counts.events < STEPS; counts.events += 1) {
      const [name, id] = [drawOne(random, KINDS), drawOne(random, ['x', 'y'])];
      const [kind, stream] = [app.aggregates.get(name)!, `${name}/${id}`];
      const step = drawInteger(random, 0, 19);
      if (step < 11) {
        const amount = drawInteger(random, 1, 1_000);
        ({ position } = await app.events.execute(kind, id, amount));
        sums.set(stream, (sums.get(stream) ?? 0) + amount);
      } else if (step === 11) {
        await app.events.delete(kind, id);
        sums.delete(stream);
        // A later record, by which a reader can wait for the deletion.
        ({ position } = await journal.append([{ stream: 'job/log', records: [{ type: 'a' }] }]));
      } else if (step === 12) {
        await checkModel(position);
        if ((await journal.retain(stream, { maxRecords: KEPT_EVENTS })) > 0) trimmedKinds.add(name);
      } else if (step === 13) {
        // Another service of the same journal trims its own stream.
        const records = [{ type: 'a' }, { type: 'b' }];
        ({ position } = await journal.append([{ stream: 'job/log', records }]));
        await journal.retain('job/log', { maxRecords: 1 });
      } else if (step < 17) {
        await app.events.close();
        if (isShared && random() < 0.5) store = new MemoryStore();
        app = await deploy();
        await checkModel();
      } else {
        expect((await app.events.load(kind, id)).state).toBe(sums.get(stream) ?? 0);
        await checkModel(position);
      }
    }
  } finally {
    await app.events.close();
    await journal.close();
  }
  return counts;
}
