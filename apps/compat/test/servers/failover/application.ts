/** A process that uses every package which runs on PostgreSQL. */
import { openBroker } from '@ds/broker';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { eachRecord, type Journal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import { Bookmark, textKv } from '@ds/kv';
import { openPostgresKv } from '@ds/kv/postgres';
import { saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import { MemoryStore } from '@ds/storage/memory';
import pg from 'pg';
import { onTestFinished } from 'vitest';

export const KINDS = ['journal', 'eventstore', 'saga', 'queue', 'topic', 'kv'] as const;
export type Kind = (typeof KINDS)[number];

export interface Application {
  readonly journal: Journal<pg.PoolClient>;
  readonly pool: pg.Pool;
  /** The options of the Kv's writes. */
  readonly session: { readonly bookmark: Bookmark; ack: 'one' | undefined };
  /** The schemas whose journal has reported a lost history. */
  readonly losses: ReadonlySet<string>;
  /** Resolves with the error that has stopped the queue's worker. */
  readonly stopped: Promise<unknown>;
  readonly write: Record<Kind, (id: string) => Promise<unknown>>;
  /** The ids that each package has stored, or for the queue and the sagas has finished. */
  readonly read: Record<Kind, () => Promise<readonly string[]>>;
  readModel(): Promise<string[]>;
  close(): Promise<void>;
}

const ledger = aggregate('ledger', {
  initialState: [] as readonly string[],
  decide: (id: string) => ({ type: 'noted', id }),
  evolve: (ids, { id }) => [...ids, id],
  snapshotEvery: 2,
});
const noted = projection('noted', {
  of: ledger,
  initialValue: false,
  project: (model, { id }) => model.update(id, () => true),
});
const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });

const ignore = (): void => {};

/** @param disk the local store of the read model and the snapshots, which outlasts the process */
export async function openApplication(
  { port }: { readonly port: number },
  disk: MemoryStore = new MemoryStore(),
): Promise<Application> {
  const pool = new pg.Pool({ host: '127.0.0.1', port, user: 'postgres', max: 20 });
  const losses = new Set<string>();
  const journalIn = (schema: string) =>
    openPostgresJournal<pg.PoolClient>({ pool, schema, onHistoryLost: () => losses.add(schema) });
  const journal = await journalIn('journal');
  const eventJournal = await journalIn('events');
  const brokerJournal = await journalIn('broker');
  const events = await openEventStore({
    store: disk,
    journal: eventJournal as never,
    projections: [noted],
    onProblem: ignore,
  });
  const sagas = await openPostgresSagas({
    pool,
    sagas: [order],
    leaseMs: 3_000,
    timeoutMs: 10_000,
    onHistoryLost: () => losses.add('saga'),
  });
  const broker = await openBroker({ journal: brokerJournal });
  const queue = await broker.queue<string>('jobs', { leaseMs: 3_000, maxAttempts: 100 });
  const topic = await broker.topic<string>('news', { partitions: 1 });
  const kv = textKv(await openPostgresKv({ pool, schema: 'kv' }));
  const session = { bookmark: new Bookmark(), ack: undefined };

  const worked = new Set<string>();
  const worker = queue.work(({ data }) => void worked.add(data), { onError: ignore });
  const stopped = worker.done.catch((error: unknown) => error);

  const write: Record<Kind, (id: string) => Promise<unknown>> = {
    journal: (id) =>
      journal.append([
        { stream: id, expectedVersion: 0, records: [{ type: 'noted', data: id, id }] },
      ]),
    eventstore: (id) => events.execute(ledger, 'main', id, { id }),
    saga: (id) => sagas.start(order, id),
    queue: (id) => queue.add(id),
    topic: (id) => topic.publish({ value: id }),
    kv: (id) => kv.put(id, id, session),
  };
  const collect = async <T, Id>(items: AsyncIterable<T>, idOf: (item: T) => Id) => {
    const ids: Id[] = [];
    for await (const item of items) ids.push(idOf(item));
    return ids;
  };
  const read: Record<Kind, () => Promise<readonly string[]>> = {
    journal: () => collect(eachRecord(journal.read()), ({ stream }) => stream),
    eventstore: async () => (await events.load(ledger, 'main')).state,
    saga: async () => (await sagas.list({ state: 'ended', limit: 1_000 })).map(({ id }) => id),
    queue: async () => [...worked],
    topic: async () =>
      (await collect(topic.read(0), (page) => page.map(({ value }) => value))).flat(),
    kv: async () =>
      (await kv.range({}, { bookmark: session.bookmark })).entries.map(({ key }) => key),
  };

  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    await Promise.all([events.close(), sagas.close({ graceMs: 0 }), broker.close(), kv.close()]);
    await Promise.all([journal, eventJournal, brokerJournal].map((each) => each.close()));
    await pool.end();
  };
  const application = {
    journal,
    pool,
    session,
    losses,
    stopped,
    write,
    read,
    readModel: async () => [...(await events.model(noted)).entries()].map(({ key }) => key),
    close: () => (closing ??= close()),
  };
  onTestFinished(application.close);
  return application;
}
