/**
 * Runs a job twice on the same input: undisturbed on one worker, then on two workers with crashes,
 * pauses, overlapping owners, and lost, duplicated and unacknowledged appends. Output, late records
 * and queried state must be equal. Finally the workers swap tasks, which exposes stale caches.
 */
import { type Clock, sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import { drawInteger, drawOne, type Random, seededRandom, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type Groups, type Input, type Job, openJob, Pipeline, tumbling } from '../../src/index.ts';
import { topicOn } from '../topic.ts';

export interface Plant {
  /** Alters the journal as the job sees it. */
  readonly journal?: (journal: Journal) => Journal;
}

const EVENTS = 20;
const KEYS = ['a', 'b', 'c', 'd'];
const REGIONS = ['north', 'east', 'south'];
const FAULTS = 8;
const DISORDER_MS = 25;

/** With `live`, the input arrives during the faults, and only its interleaving may differ. */
type Mode = 'bounded' | 'backlog' | 'live';

function pipelineOf(mode: Mode): Pipeline {
  const pipeline = new Pipeline();
  const joined = pipeline
    .stream<number>('in', { maxOutOfOrderMs: mode === 'live' ? DISORDER_MS : 0 })
    .join(pipeline.table<string>('regions'), {}, (id, region) => ({ id, region }));
  joined.count({ name: 'totals' });
  const regional = joined.keyBy(({ region }) => region);
  const add = (ids: number[], { id }: { id: number }) =>
    mode === 'live' ? [...ids, id].sort() : [...ids, id];
  regional
    .window(tumbling(10), { late: 'late' })
    .aggregate({ initial: [] as number[], add })
    .to('out');
  return pipeline;
}

export async function simulate(seed: number, plant: Plant = {}): Promise<Record<string, number>> {
  const random = seededRandom(seed);
  const mode = drawOne<Mode>(random, ['bounded', 'backlog', 'live']);
  const events = Array.from({ length: EVENTS }, (_, id) => ({
    key: drawOne(random, KEYS),
    value: id,
    timestamp: 4 * id + drawInteger(random, 0, DISORDER_MS - 1),
  }));
  const expected = await run(seed, mode, events, 0, {});
  const actual = await run(seed, mode, events, FAULTS, plant);
  const total = actual.totals.reduce((sum, count) => sum + count, 0);
  if (total !== EVENTS + 2) throw new Error(`${mode}: counted ${total} of ${EVENTS + 2} events`);
  for (const part of ['out', 'late', 'totals'] as const) {
    const [got, wanted] = [actual, expected].map((result) => JSON.stringify(result[part]));
    if (got !== wanted) throw new Error(`${mode}: ${part} is ${got}, undisturbed ${wanted}`);
  }
  return { ...actual.counts, results: actual.out.length, 'late records': actual.late.length };
}

async function run(
  seed: number,
  mode: Mode,
  events: readonly Input[],
  faults: number,
  plant: Plant,
) {
  const world = new World({ seed });
  const random = world.fork('faults');
  const counts = {
    crashes: 0,
    pauses: 0,
    rebalances: 0,
    conflicts: 0,
    lost: 0,
    duplicated: 0,
    uncertain: 0,
    compactions: 0,
    'staged appends': 0,
  };
  let isFaulty = faults > 0;
  let failure: unknown;
  const finish = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await world.runUntil(() => isSettled || failure !== undefined, { withinMs: 60_000 });
    if (failure !== undefined) throw failure;
    return promise;
  };
  const journal = await finish(
    new Promise<Journal>((resolve) => {
      world.addNode('journal', ({ clock }) =>
        resolve(openJournal({ store: new MemoryStore(), clock })),
      );
    }),
  );

  /** The journal across a network. A request outlives its sender; a response does not. */
  const remote = (clock: Clock): Journal => {
    const delayMs = () => (isFaulty ? drawInteger(random, 0, random() < 0.1 ? 40 : 3) : 0);
    const later = () => new Promise<void>((resolve) => world.after(delayMs(), resolve));
    const reply = async <T>(call: () => Promise<T>): Promise<T> => {
      const result = later().then(call);
      await Promise.allSettled([result]);
      await sleep(clock, 0);
      return result;
    };
    const calls: Pick<Journal, 'append' | 'read' | 'head' | 'retain'> = {
      head: (stream) => reply(() => journal.head(stream)),
      retain(stream, retention) {
        if (stream.startsWith('ds-streams/')) counts.compactions += 1;
        return reply(() => journal.retain(stream, retention));
      },
      async *read(options) {
        for await (const page of journal.read(options)) {
          if (isFaulty) await sleep(clock, delayMs());
          yield page;
        }
      },
      async append(writes) {
        const send = () =>
          journal.append(writes).catch((error) => {
            if (error.code === 'JOURNAL_CONFLICT') counts.conflicts += 1;
            throw error;
          });
        if (writes[0]!.records.at(-1)!.type === 'state') counts['staged appends'] += 1;
        const isHit = isFaulty && writes[0]!.stream !== 'ds-streams/job' && random() < 0.15;
        const fault = isHit && drawOne(random, ['lost', 'duplicated', 'uncertain'] as const);
        if (fault) counts[fault] += 1;
        if (fault === 'duplicated' || fault === 'uncertain')
          void Promise.allSettled([later().then(send)]);
        return reply(
          fault === 'lost' || fault === 'uncertain'
            ? () => Promise.reject(new Error('no response'))
            : send,
        );
      },
    };
    return plant.journal?.(calls as Journal) ?? (calls as Journal);
  };

  const input = topicOn(journal, 'in', 2);
  const sinks = { out: topicOn(journal, 'out'), late: topicOn(journal, 'late') };
  const regions = KEYS.map((key, index) => ({ key, value: REGIONS[index % REGIONS.length] }));
  const closing = [0, 1].map((index) => ({ key: 'a', value: EVENTS + index, timestamp: 1_000 }));
  const unpublished = [...events, ...closing];
  const publish = async (count: number): Promise<void> => {
    const batch = unpublished.splice(0, count);
    for (const partition of [0, 1]) {
      const own = batch.filter(({ value }) => (value as number) % 2 === partition);
      if (own.length > 0) await input.publish(partition, own);
    }
  };
  if (mode !== 'live' || faults === 0) await finish(publish(Infinity));

  const ids = faults > 0 ? ['w0', 'w1'] : ['w0'];
  const workers = ids.map((id, index) => {
    const worker = {
      id,
      job: undefined as Job | undefined,
      owner: new Owner(),
      store: new MemoryStore(),
    };
    world.addNode(id, ({ clock, random: own }) => {
      const seen = remote(clock);
      worker.job = undefined;
      worker.owner = new Owner();
      worker.owner.own(faults > 0 ? [index] : [0, 1]);
      if (own() < 0.3) worker.store = new MemoryStore();
      const sources = { in: { ...topicOn(seen, 'in', 2), bounded: mode === 'bounded' }, regions };
      const tuning =
        faults > 0
          ? {
              batchSize: drawInteger(own, 5, 24),
              maxAppendBytes: drawOne(own, [256, 512, undefined]),
              compactAfterBytes: 900,
            }
          : {};
      const options = {
        name: 'job',
        pipeline: pipelineOf(mode),
        journal: seen,
        sources,
        sinks,
        clock,
        random: own,
      };
      openJob({ ...options, ...tuning, groups: worker.owner, store: worker.store })
        .then((job) => (worker.job = job).done)
        .catch((error) => (failure ??= error));
    });
    return worker;
  });

  try {
    for (let step = 0; step < faults; step += 1) {
      await world.runFor(drawInteger(random, 1, 20));
      await finish(publish(3));
      await disturb(world, random, drawOne(random, workers), counts);
    }
    isFaulty = false;
    await finish(publish(Infinity));
    if (faults > 0) for (const [index, { owner }] of workers.entries()) owner.own([index]);
    await world.runUntil(() => failure !== undefined || workers.every(({ job }) => job), {
      withinMs: 60_000,
    });
    if (failure !== undefined) throw failure;
    const { job } = drawOne(random, workers);
    await finish(job!.caughtUp());
    if (faults > 0) for (const [index, { owner }] of workers.entries()) owner.own([1 - index]);
    if (mode !== 'bounded') {
      // Has no result, but makes every task commit whatever it has restored.
      await finish(input.publish(0, [{ key: 'unknown', value: 0, timestamp: 1_000 }]));
      await finish(job!.caughtUp());
    }
    const totals = await finish(Promise.all(KEYS.map((key) => job!.query<number>('totals', key))));
    const read = async (topic: typeof input) =>
      (await topic.all())
        .map(({ key, timestamp, value }) => JSON.stringify([key, timestamp, value]))
        .sort();
    const [out, late] = await finish(Promise.all([read(sinks.out), read(sinks.late)]));
    await finish(Promise.all(workers.map((worker) => worker.job!.close())));
    return { out, late, totals: totals.map((count) => count ?? 0), counts };
  } finally {
    await world.close();
  }
}

async function disturb(
  world: World,
  random: Random,
  { id, owner }: { id: string; owner: Owner },
  counts: Record<'crashes' | 'pauses' | 'rebalances', number>,
): Promise<void> {
  const fault = drawOne(random, ['crashes', 'pauses', 'rebalances', 'rebalances'] as const);
  counts[fault] += 1;
  if (fault === 'rebalances') owner.own(drawOne(random, [[], [0], [1], [0, 1], [0, 1]]));
  else if (fault === 'crashes') {
    world.crash(id);
    world.restart(id);
  } else {
    world.pause(id);
    await world.runFor(drawInteger(random, 1, 40));
    world.resume(id);
  }
}

/** Assigns partitions to one worker without regard to the other. */
class Owner implements Groups {
  readonly #running = new Map<number, AbortController>();
  #wanted: readonly number[] = [];
  #run: ((partition: number, signal: AbortSignal) => Promise<void>) | undefined;

  readonly assign: Groups['assign'] = ({ signal }, run) => {
    this.#run = run;
    this.own(this.#wanted);
    return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
  };

  own(partitions: readonly number[]): void {
    this.#wanted = partitions;
    for (const partition of [0, 1]) {
      const running = this.#running.get(partition);
      if (!partitions.includes(partition)) {
        running?.abort('revoked');
        this.#running.delete(partition);
      } else if (this.#run && !running) {
        const controller = new AbortController();
        this.#running.set(partition, controller);
        void this.#run(partition, controller.signal);
      }
    }
  }
}
