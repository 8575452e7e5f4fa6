/**
 * Every call that derives state from a log, started after retention has removed the log's first record.
 * The log had the three records `a`, `b` and `c`.
 */
import { openBroker, type Topic } from '@ds/broker';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { follow, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { type JobOptions, openJob, Pipeline } from '@ds/streams';
import { onTestFinished } from 'vitest';
// @boundaries-ignore the index has no other test in this app
import { followJournal } from '../../../../../packages/index/src/index.ts';
// @boundaries-ignore as above
import { openTextIndex } from '../../../../../packages/index/src/text/text-index.ts';

export interface Consent {
  readonly acceptsTrimmedHistory?: true;
}

export interface History {
  /** The file below `packages` that declares its option `acceptsTrimmedHistory`, if it has one. */
  readonly declaredIn?: string;
  /** The code of the error with which it refuses. */
  readonly code: string;
  /** Writes the log, and returns the call, which resolves to the number of records that it has used. */
  prepare(isTrimmed: boolean): Promise<(consent: Consent) => Promise<number>>;
}

export const KEYS: readonly string[] = ['a', 'b', 'c'];

export function closedLater<T extends { close(): unknown }>(handle: T): T {
  onTestFinished(async () => void (await handle.close()));
  return handle;
}

const newJournal = async (store = new MemoryStore()) => closedLater(await openJournal({ store }));

const counter = aggregate('counter', {
  initialState: 0,
  decide: (key: string) => ({ type: key }),
  evolve: (count) => count + 1,
});

async function counterEvents(isTrimmed: boolean) {
  const store = new MemoryStore();
  const journal = await newJournal(store);
  await using events = await openEventStore({ store, journal });
  for (const key of KEYS) await events.execute(counter, '1', key);
  if (isTrimmed) await journal.retain('counter/1', { maxRecords: 2 });
  return { store, journal };
}

function readModel(inline: boolean): History {
  return {
    declaredIn: 'eventstore/src/projection.ts',
    code: 'JOURNAL_REMOVED',
    async prepare(isTrimmed) {
      const ports = await counterEvents(isTrimmed);
      return async (consent) => {
        const total = projection<number, typeof counter>('total', {
          of: counter,
          inline,
          initialValue: 0,
          project: (model) => model.update('all', (count) => count + 1),
          ...consent,
        });
        await using events = await openEventStore({
          ...ports,
          projections: [total],
          onProblem() {},
        });
        return (await events.model(total)).get('all') ?? 0;
      };
    },
  };
}

function journalIndex(scope: { readonly category?: string }): History {
  return {
    declaredIn: 'index/src/follow/follow-journal.ts',
    code: 'JOURNAL_REMOVED',
    async prepare(isTrimmed) {
      const { journal } = await counterEvents(isTrimmed);
      const store = new MemoryStore();
      const into = await openTextIndex({ store, name: 'events', fields: { body: 1 } });
      return async (consent) => {
        await followJournal(journal, {
          into,
          ...scope,
          once: true,
          map: ({ type }) => [{ type: 'put', id: type, value: { body: 'event' } }],
          ...consent,
        });
        return into.search('event').total;
      };
    },
  };
}

/** Each of the topics `all` and `cut` gets the three records, and retention applies to `cut`. */
async function topics(isTrimmed: boolean, isCompacted: boolean) {
  const journal = await newJournal();
  const broker = closedLater(await openBroker({ journal }));
  const open = (name: string) => broker.topic(name, { partitions: 1 });
  const [all, cut, out] = [await open('all'), await open('cut'), await open('out')];
  const messages = KEYS.map((key) => ({ key, value: 1 }));
  await cut.publish([{ key: 'a', value: 0 }, ...messages].slice(isCompacted ? 0 : 1));
  await all.publish(messages);
  if (isCompacted) await cut.compact();
  if (isTrimmed) await cut.retain({ maxRecords: 2 });
  return { journal, all, cut, out };
}

async function lengthOf(topic: Topic, after?: number): Promise<number> {
  return (await Array.fromAsync(topic.read(0, { after }))).flat().length;
}

/**
 * @param build writes one result to `out` for each record of `cut`
 * @param isTable whether a gap that compaction leaves in the offsets is no loss
 */
function streamJob(build: (pipeline: Pipeline) => void, isTable = true): History {
  return {
    declaredIn: 'streams/src/job/open-job.ts',
    code: 'STREAMS_OFFSET_REMOVED',
    async prepare(isTrimmed) {
      const { journal, all, cut, out } = await topics(isTrimmed, isTable && !isTrimmed);
      const pipeline = new Pipeline();
      build(pipeline);
      const hasAll = pipeline.nodes.some(({ source }) => source?.name === 'all');
      const sources: JobOptions['sources'] = hasAll ? { all, cut } : { cut };
      const options = { name: 'job', pipeline, journal, sources, sinks: { out }, onError() {} };
      return async (consent) => {
        await using job = await openJob({ ...options, ...consent });
        await job.caughtUp();
        return await lengthOf(out);
      };
    },
  };
}

export const HISTORIES: Readonly<Record<string, History>> = {
  'a projection': readModel(false),
  'an inline projection': readModel(true),
  "an aggregate's state": {
    code: 'EVENTSTORE_EVENTS_REMOVED',
    async prepare(isTrimmed) {
      const events = closedLater(await openEventStore(await counterEvents(isTrimmed)));
      return async () => (await events.load(counter, '1')).state;
    },
  },
  "an aggregate's earlier state": {
    code: 'EVENTSTORE_EVENTS_REMOVED',
    async prepare(isTrimmed) {
      const events = closedLater(await openEventStore(await counterEvents(isTrimmed)));
      return async () => (await events.load(counter, '1', { version: 3 })).state;
    },
  },
  'an index of a category': journalIndex({ category: 'counter' }),
  'an index of a whole journal': journalIndex({}),
  "a job's table": streamJob((pipeline) => {
    pipeline
      .stream('all')
      .join(pipeline.table('cut'), {}, (record) => record)
      .to('out');
  }),
  "a job's join of two tables": streamJob((pipeline) => {
    pipeline
      .table('all')
      .join(pipeline.table('cut'), {}, (row) => row)
      .toStream()
      .filter((row) => row !== null)
      .to('out');
  }),
  "a job's total": streamJob((pipeline) => {
    pipeline
      .stream('cut')
      .keyBy(() => 'all')
      .count()
      .to('out');
  }, false),
  'the data that a consumer of a journal updates': {
    declaredIn: 'journal/src/checkpointed-consumer.ts',
    code: 'JOURNAL_REMOVED',
    async prepare(isTrimmed) {
      const { journal } = await counterEvents(isTrimmed);
      return async (consent) => {
        const stop = new AbortController();
        let count = 0;
        const following = follow(journal, {
          name: 'total',
          category: 'counter',
          signal: stop.signal,
          update(_, records) {
            count += records.length;
            if (records.at(-1)?.type === 'c') stop.abort();
          },
          ...consent,
        });
        await following.catch(() => stop.signal.aborted || following);
        return count;
      };
    },
  },
  'a read of a journal from its start': {
    code: 'JOURNAL_REMOVED',
    async prepare(isTrimmed) {
      const { journal } = await counterEvents(isTrimmed);
      const read = () => journal.read({ stream: 'counter/1', after: 0 });
      return async () => (await Array.fromAsync(read())).flat().length;
    },
  },
  'a read of a topic from its start': {
    code: 'BROKER_OFFSET_REMOVED',
    async prepare(isTrimmed) {
      const { cut } = await topics(isTrimmed, !isTrimmed);
      return () => lengthOf(cut, 0);
    },
  },
  'a consumer group that existed before the retention': {
    code: 'BROKER_OFFSET_REMOVED',
    async prepare(isTrimmed) {
      const { all } = await topics(false, !false);
      await all.resetGroup('group', 'earliest');
      if (isTrimmed) await all.retain({ maxRecords: 2 });
      return async () => {
        const { promise, resolve } = Promise.withResolvers<number>();
        await using consumer = all.consume('group', ({ length }) => resolve(length), {
          onError() {},
        });
        return await Promise.race([promise, consumer.done.then(() => 0)]);
      };
    },
  },
};
