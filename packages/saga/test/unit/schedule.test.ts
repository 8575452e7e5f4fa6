import { describe, expect, it } from 'vitest';
import { type SagasOptions, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

const DAY_MS = 86_400_000;
/** Every night at three. */
const nightly = (afterMs: number): number => {
  const atMs = Math.floor(afterMs / DAY_MS) * DAY_MS + 3 * 3_600_000;
  return atMs > afterMs ? atMs : atMs + DAY_MS;
};

const eachSecond = (afterMs: number): number => (Math.floor(afterMs / 1_000) + 1) * 1_000;

describe('a schedule', () => {
  const begun: unknown[] = [];
  const report = saga<string>('report').step('write', {
    run: ({ input, idempotencyKey }) => begun.push(`${input} ${idempotencyKey.slice(7, 17)}`),
    compensate: null,
  });

  function place(options: Partial<SagasOptions> = {}): Fixture {
    begun.length = 0;
    return new Fixture({ sagas: [report], ...options });
  }

  it('starts a saga once per time, even if it is registered twice', async () => {
    const work = place();
    const sagas = await work.open();
    for (let time = 0; time < 2; time += 1) {
      await work.until(sagas.schedule(report, 'report', nightly, 'short'));
    }
    expect(begun).toEqual([]);
    await work.clock.run(2 * DAY_MS);
    expect(begun).toEqual(['short 2030-01-01', 'short 2030-01-02']);
  });

  it('catches up on the last missed time, and on none before its creation', async () => {
    const work = place();
    const first = await work.open();
    await work.until(first.schedule(report, 'report', nightly, 'short'));
    await work.until(first.close());
    await work.clock.run(5 * DAY_MS);
    expect(begun).toEqual([]);
    const sagas = await work.open();
    await work.until(sagas.schedule(report, 'report', nightly, 'long'));
    await work.clock.run(0);
    expect(begun).toEqual(['long 2030-01-05']);
    await work.clock.run(DAY_MS);
    expect(begun).toEqual(['long 2030-01-05', 'long 2030-01-06']);
  });

  it('resumes when a clock that was ahead is corrected', async () => {
    const work = place();
    const sagas = await work.open();
    await work.until(sagas.schedule(report, 'report', nightly, 'short'));
    work.clock.setWall(work.clock.now() + 100 * DAY_MS);
    await work.clock.run(DAY_MS / 2);
    work.clock.setWall(work.clock.now() - 100 * DAY_MS);
    await work.clock.run(3 * DAY_MS);
    expect(begun.slice(-2)).toEqual(['short 2030-01-03', 'short 2030-01-04']);
  });

  it('ends when it is stopped, and when there is no further time', async () => {
    const work = place();
    const sagas = await work.open();
    const stop = await work.until(sagas.schedule(report, 'often', eachSecond, 'a'));
    const once = Date.UTC(2030, 0, 1, 0, 0, 1);
    const next = (ms: number): Date | null => (ms < once ? new Date(once) : null);
    await work.until(sagas.schedule(report, 'once', next, 'b'));
    await work.clock.run(2_500);
    stop();
    await work.clock.run(5_000);
    expect(begun.map((each) => String(each)[0]).sort()).toEqual(['a', 'a', 'b']);
  });

  it.each([1, 2, 3])('continues after next has thrown once, at call %i', async (failing) => {
    const work = place();
    const sagas = await work.open();
    const beganMs = work.clock.now();
    let calls = 0;
    const next = (ms: number): number => {
      if (work.clock.now() > beganMs) calls += 1;
      if (calls === failing) throw new Error('the calendar is away');
      return nightly(ms);
    };
    await work.until(sagas.schedule(report, 'report', next, 'short'));
    await work.clock.run(2 * DAY_MS);
    expect(calls).toBeGreaterThan(failing);
    expect(begun).toEqual(['short 2030-01-01', 'short 2030-01-02']);
  });

  it('leaves no timer behind, neither when the sagas close nor when a start fails late', async () => {
    const work = place();
    const first = await work.open();
    await work.until(first.schedule(report, 'report', eachSecond, 'short'));
    expect(work.clock.pendingTimers).toBeGreaterThan(0);
    await work.until(first.close());
    expect(work.clock.pendingTimers).toBe(0);

    const sagas = await work.open();
    const stop = await work.until(sagas.schedule(report, 'late', eachSecond, 'short'));
    work.store.write = async () => {
      stop();
      throw new Error('the disk is full');
    };
    await work.clock.run(1_000);
    await work.until(sagas.close().catch(() => {}));
    expect(work.clock.pendingTimers).toBe(0);
  });

  it('immediately rejects a saga that could not be started later', async () => {
    const sagas = await place().open();
    const input = { at: new Date(0) } as never;
    expect((await errorOf(sagas.schedule(report, 'a', nightly, input))).message).toMatch(/input/);
    const unknown = saga('unknown').step('a', { run: () => {}, compensate: null });
    const error = await errorOf(sagas.schedule(unknown, 'a', nightly));
    expect(error).toMatchObject({ code: 'SAGA_UNKNOWN_DEFINITION' });
  });

  it('rejects times that depend on when the worker started', async () => {
    const sagas = await place().open();
    const error = await errorOf(sagas.schedule(report, 'a', (ms) => ms + DAY_MS, ''));
    expect(error.message).toMatch(/must return fixed times/);
  });

  it('rejects a function that does not return a later time', async () => {
    const sagas = await place().open();
    const wrong = [(ms: number) => ms, () => 'tomorrow' as never, () => Number.NaN];
    for (const next of wrong) {
      expect((await errorOf(sagas.schedule(report, 'a', next, ''))).message).toMatch(
        /a time after/,
      );
    }
    expect((await errorOf(sagas.schedule(report, '', nightly, ''))).message).toMatch(/the name/);
  });
});
