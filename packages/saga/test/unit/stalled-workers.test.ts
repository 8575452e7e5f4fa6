/** Two workers share a journal like that of a cluster, and one of them stalls before a call. */
import { type Journal, openJournal, type StreamWrite } from '@ds/journal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

const AGAIN = { reuseId: true };
const IN_TRANSACTION = { ...AGAIN, transaction: {} };
const cart = saga<string>('cart').signal('item');
const other = saga('other').step('one', { run: () => 1, compensate: null });

/** The worker `slow` stalls before its first call of `method` for `stream`, until `resume`. */
async function setUp(method: keyof Journal, stream: string) {
  const place = new Fixture({ sagas: [cart, other], retentionMs: 60_000 });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  let resume: (() => void) | undefined;
  const stalling = async (given: string): Promise<unknown> => {
    if (given === stream && resume === undefined) await new Promise<void>((end) => (resume = end));
    return journal[method as 'head'](given);
  };
  const open = async (overrides: object) => {
    const appendOnceIn = (_: object, writes: StreamWrite[]) => journal.append(writes);
    const own = { store: null, appendOnceIn, ...overrides };
    const view = new Proxy(journal, {
      get: (_, key) =>
        key in own ? Reflect.get(own, key) : Reflect.get(journal, key)?.bind(journal),
    });
    const sagas = await place.openBeside({ journal: view });
    onTestFinished(() => place.until(sagas.close()));
    return sagas;
  };
  return {
    place,
    journal,
    slow: await open({ [method]: stalling }),
    quick: await open({}),
    async resume(): Promise<void> {
      await place.clock.run(1_000);
      resume!();
      await place.clock.run(1_000);
    },
  };
}

describe.each(['saga:c', 'saga-index/c'])('a worker that stalls before it deletes %s', (stream) => {
  async function expire() {
    const given = await setUp('deleteStream', stream);
    const { place, slow } = given;
    await place.until(slow.signalWithStart(cart, 'c', { input: 'ada', name: 'item' }));
    await place.clock.run(100_000);
    // The end of this saga starts a sweep.
    await place.until(slow.start(other, 'o'));
    await place.clock.run(100);
    return given;
  }

  it('does not remove the next saga with that id', async () => {
    const { place, quick, resume } = await expire();
    const starting = quick.start(cart, 'c', 'bob', AGAIN);
    await resume();
    await place.until(starting);
    expect(await place.until(quick.describe('c'))).toMatchObject({ input: 'bob' });
    expect(await place.until(quick.list({ state: 'waiting' }))).toMatchObject([{ id: 'c' }]);
  });

  it('does not delay a start once its lease has ended', async () => {
    const { place, quick } = await expire();
    await place.clock.run(45_000);
    const beforeMs = place.clock.now();
    await place.until(quick.start(cart, 'c', 'bob', AGAIN));
    expect(place.clock.now() - beforeMs).toBeLessThan(20_000);
    expect(await place.until(quick.describe('c'))).toMatchObject({ input: 'bob', round: 1 });
  });

  it('writes nothing after the end of the history, which earlier releases would reject', async () => {
    const { journal } = await expire();
    const types: string[] = [];
    for await (const page of journal.read({ stream: 'saga:c', reverse: true, limit: 1 })) {
      types.push(...page.map(({ type }) => type));
    }
    expect(types).toEqual(stream === 'saga:c' ? ['finished'] : []);
  });

  // Until its history is deleted, the expired saga keeps its id.
  const starts = stream === 'saga:c' ? [AGAIN] : [AGAIN, {}];
  it.each(starts)('does not block a start with %o indefinitely', async (options) => {
    const { place, quick } = await expire();
    const starting = quick.start(cart, 'c', 'bob', options);
    await place.clock.run(40_000);
    await place.until(starting);
    expect(await place.until(quick.describe('c'))).toMatchObject({ input: 'bob', round: 1 });
  });
});

it('completes an interrupted removal without deleting the history again', async () => {
  const { place, journal, slow } = await setUp('deleteStream', 'saga:c');
  await place.until(slow.signalWithStart(cart, 'c', { input: 'ada', name: 'item' }));
  await place.clock.run(100_000);
  await place.until(journal.deleteStream('saga:c'));
  await place.until(slow.start(other, 'o'));
  await place.clock.run(100);
  // A second deletion of the history would have stalled the removal before the entry.
  expect(await journal.head('saga-index/c')).toBe(0);
});

describe('a worker that stalls while it applies a request', () => {
  it.each([
    ['had no effect', 'ada', 0],
    ['was refused', 'bob', 1],
  ])('does not repeat one that %s', async (_, input, refusals) => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { place, journal, quick, resume } = await setUp('head', 'saga-event/c');
    await place.until(quick.start(cart, 'c', 'ada'));
    await place.until(quick.start(cart, 'c', input, IN_TRANSACTION));
    await place.clock.run(1_000);
    await place.until(quick.signal('c', 'item'));
    await resume();
    expect(await place.until(quick.describe('c'))).toMatchObject({ input: 'ada', round: 1 });
    expect(await journal.head('saga-refused/requests')).toBe(refusals);
  });

  it('does not repeat one whose saga has expired since', async () => {
    const { place, quick, resume } = await setUp('head', 'saga-event/c');
    const options = { input: 'ada', name: 'item', ...IN_TRANSACTION };
    await place.until(quick.signalWithStart(cart, 'c', options));
    await place.clock.run(100_000);
    await place.until(quick.start(other, 'o'));
    await resume();
    await expect(place.until(quick.describe('c'))).rejects.toThrow("there is no saga 'c'");
  });
});
