// Every call that waits for the journal ends with its `signal`, at whichever of its requests an outage begins.
import { type Journal, openJournal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { Sagas } from '../../src/api/sagas.ts';
import { type Definition, openSagas, saga, type WaitOptions } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

const order = saga('order', (ctx) => ctx.receive('paid'));
const stuck = saga('stuck').step('charge', {
  run: () => Promise.reject(new ReferenceError('no card')),
  compensate: null,
  retry: { attempts: 1 },
});

/** After `link.left` further requests, a journal of `connect` answers none until `link.restore`. */
async function deployment() {
  const place = new Fixture({ sagas: [] });
  const { clock } = place;
  const inner = await openJournal({ store: place.store, clock });
  const back = Promise.withResolvers<void>();
  const link = { left: Number.POSITIVE_INFINITY, restore: back.resolve };
  const gate = async (signal?: AbortSignal): Promise<void> => {
    if (link.left-- > 0) return;
    signal?.throwIfAborted();
    await new Promise((resolve, reject) => {
      void back.promise.then(resolve);
      signal?.addEventListener('abort', () => reject(signal.reason));
    });
  };
  const connect = (pass: typeof gate) =>
    ({
      store: null,
      append: (writes, options) => pass(options?.signal).then(() => inner.append(writes)),
      async *read(options) {
        await pass(options?.signal);
        yield* inner.read(options);
      },
      head: (stream) => pass().then(() => inner.head(stream)),
      retain: (...args) => pass().then(() => inner.retain(...args)),
      deleteStream: (...args) => pass().then(() => inner.deleteStream(...args)),
    }) satisfies Partial<Journal> as unknown as Journal;

  const ports = { clock, onProblem() {} };
  const healthy = connect(async () => {});
  const worker = await openSagas({ ...ports, journal: healthy, sagas: [order, stuck] });
  await place.until(Promise.all([worker.start(order, 'open'), worker.start(stuck, 'parked')]));
  const journal = connect(gate);
  const open = (sagas: Definition[], options?: WaitOptions) =>
    openSagas({ ...ports, journal, sagas, ...options });
  return { place, link, worker, open };
}

/** Makes the call, aborts it after a second, and returns how it has ended. */
async function outcomeOf(place: Fixture, call: (options: WaitOptions) => Promise<unknown>) {
  const controller = new AbortController();
  let outcome: unknown = 'still waits';
  call({ signal: controller.signal }).then(
    () => (outcome = 'resolved'),
    (error) => (outcome = error),
  );
  await place.clock.run(1_000);
  controller.abort('aborted');
  await place.clock.run(0);
  return outcome;
}

type Call = (sagas: Sagas, options: WaitOptions) => Promise<unknown>;
const CALLS: Record<string, Call> = {
  startByName: (sagas, options) => sagas.startByName('order', 'new', undefined, options),
  signalWithStart: (sagas, options) =>
    sagas.signalWithStart('order', 'new', { name: 'paid', ...options }),
  signal: (sagas, options) => sagas.signal('open', 'paid', true, options),
  receipt: (sagas, options) => sagas.receipt('open', 'key', options),
  cancel: (sagas, options) => sagas.cancel('open', undefined, options),
  retry: (sagas, options) => sagas.retry('parked', options),
  skip: (sagas, options) => sagas.skip('parked', 'charge', 1, options),
  compensate: (sagas, options) => sagas.compensate('parked', undefined, options),
  abandon: (sagas, options) => sagas.abandon('parked', undefined, options),
  actions: (sagas, options) => sagas.actions('open', options),
  describe: (sagas, options) => sagas.describe('open', options),
  watch: (sagas, options) => sagas.watch('open', options).next(),
  history: (sagas, options) => Array.fromAsync(sagas.history('open', options)),
  timeline: (sagas, options) => sagas.timeline('open', options),
  find: (sagas, options) => sagas.find(options),
  list: (sagas, options) => sagas.list({ state: 'parked', ...options }),
};
const NEED_DEFINITION: Record<string, Call> = {
  start: (sagas, options) => sagas.start(order, 'new', undefined, options),
  schedule: (sagas, options) => sagas.schedule(order, 'never', () => null, undefined, options),
};
const NEVER_RESOLVE: Record<string, Call> = {
  result: (sagas, options) => sagas.result('open', options),
  waitForProgress: (sagas, options) => sagas.waitForProgress('open', undefined, options),
};
const ALL = { ...CALLS, ...NEED_DEFINITION, ...NEVER_RESOLVE };

it('the table has every method', () => {
  const methods = Object.getOwnPropertyNames(Sagas.prototype);
  const others = ['constructor', 'status', 'close'];
  expect([...Object.keys(ALL), ...others].sort()).toEqual(methods.sort());
});

describe.each(Object.entries(ALL))('%s', (name, call) => {
  const definitions = name in NEED_DEFINITION ? [order] : [];

  it('rejects with the reason, wherever the outage begins', async () => {
    for (let left = 0; left < (name in NEVER_RESOLVE ? 4 : 30); left += 1) {
      const { place, link, open } = await deployment();
      const sagas = await place.until(open(definitions));
      link.left = left;
      const outcome = await outcomeOf(place, (options) => call(sagas, options));
      if (outcome === 'resolved' && left > 0) return;
      expect([left, outcome]).toEqual([left, 'aborted']);
    }
    expect(NEVER_RESOLVE).toHaveProperty(name);
  });

  it('rejects an aborted or invalid signal, and changes nothing', async () => {
    const { place, worker, open } = await deployment();
    const sagas = await place.until(open(definitions));
    const before = await place.until(worker.find());
    const signal = AbortSignal.abort('aborted');
    await expect(place.until(call(sagas, { signal }))).rejects.toBe('aborted');
    await expect(place.until(call(sagas, { signal: 5 as never }))).rejects.toThrow(TypeError);
    await place.clock.run(1_000);
    expect(await place.until(worker.find())).toEqual(before);
  });
});

it.each(['startByName', 'cancel', 'abandon'])(
  "a client's %s that was aborted before its append is not made when the journal returns",
  async (name) => {
    const { place, link, worker, open } = await deployment();
    const client = await place.until(open([]));
    const before = await place.until(worker.find());
    link.left = 0;
    expect(await outcomeOf(place, (options) => CALLS[name]!(client, options))).toBe('aborted');
    link.restore();
    await place.clock.run(10_000);
    expect(await place.until(worker.find())).toEqual(before);
  },
);

it.each([
  ['client', []],
  ['worker', [order]],
])('an aborted opening of a %s leaves no timer behind', async (_, definitions) => {
  for (let left = 0; ; left += 1) {
    const { place, link, worker, open } = await deployment();
    await place.until(worker.close());
    link.left = left;
    const outcome = await outcomeOf(place, (options) => open(definitions, options));
    if (outcome === 'resolved' && left > 0) return;
    expect([left, outcome]).toEqual([left, 'aborted']);

    link.restore();
    await place.clock.run(60_000);
    expect([left, place.clock.nextDeadline]).toEqual([left, Number.POSITIVE_INFINITY]);
    await place.until(open(definitions));
  }
});
