/** `waitForProgress`. routes.ts has the test that every route runs. */
import { describe, expect, it, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { sharedJournal } from './shared-journal.ts';

/** Reports each signal as its progress, except those that are commands. */
const echo = saga('echo', async (ctx) => {
  for (;;) {
    const value = await ctx.receive('next');
    if (value === 'end') return 'result';
    if (value === 'again') return ctx.continueAsNew();
    if (value === 'bug') throw new ReferenceError('total is not defined');
    ctx.progress(value);
    if (value === 'hang') await ctx.step('long', { run: () => new Promise(() => {}) });
  }
});
const never = (): boolean => false;

describe.each(['worker', 'client'])('a %s that waits for progress', (role) => {
  async function after(...first: unknown[]) {
    const { join, until, pass } = await sharedJournal();
    const worker = await join([echo]);
    const caller = role === 'worker' ? worker : await join([]);
    const run = await until(caller.startByName('echo', 'e'));
    const send = async (...values: unknown[]): Promise<void> => {
      for (const value of values) await until(worker.signal('e', 'next', value));
      await pass(1);
    };
    const wait = (accepts?: (value: number) => unknown, signal?: AbortSignal) =>
      caller
        .waitForProgress(run, accepts, { signal })
        .catch((error) => error.code ?? error.message);
    await send(...first);
    return { caller, until, pass, send, wait };
  }

  it('gets the newest value that passes, even a falsy one', async () => {
    const { until, wait } = await after(1, 0, 5, null);
    expect(await until(wait())).toBeNull();
    expect(await until(wait((value) => value !== null && value < 5))).toBe(0);
  });

  it('tests each value once, and waits through rounds', async () => {
    const { until, send, wait } = await after(9, 'again', 1);
    const accepts = vi.fn((value: number) => value > 2);
    const waiting = wait(accepts);
    for (const value of [2, 'again', 3]) await send(value);
    expect(await until(waiting)).toBe(3);
    expect(accepts.mock.calls.flat().sort()).toEqual([1, 2, 3]);
  });

  it.each([
    ['end', 'SAGA_NOT_POSSIBLE'],
    ['bug', 'SAGA_PARKED'],
  ])('gets a value from before the %s, or else %s', async (command, code) => {
    const { until, wait } = await after(1, command);
    expect(await until(Promise.all([wait(), wait(never)]))).toEqual([1, code]);
  });

  it.each([
    ['compensate', 'SAGA_COMPENSATED'],
    ['abandon', 'SAGA_ABANDONED'],
  ] as const)('gets no value after %s', async (action, code) => {
    const { caller, until, wait } = await after(1, 'bug');
    await until(caller[action]('e'));
    expect(await until(wait())).toBe(code);
  });

  it('never gets that of a later run', async () => {
    const { caller, until, send, wait } = await after(1, 'end');
    await until(caller.startByName('echo', 'e', null, { reuseId: true }));
    await send(2);
    expect(await until(wait())).toBe('SAGA_NOT_FOUND');
  });

  it('does not wait for a long step, even if the saga is busy with a call that stores nothing', async () => {
    const { caller, pass, wait } = await after('hang');
    const settled = vi.fn();
    void caller.retry('e').catch(({ code }) => settled(code));
    void wait().then(settled);
    void caller.result('e').then(settled, settled);
    await pass(1);
    expect(settled.mock.calls.flat().sort()).toEqual(['SAGA_NOT_POSSIBLE', 'hang']);
  });

  it('is stopped by its own test, its signal or a close, and stops no other', async () => {
    const { caller, until, send, wait } = await after();
    const leaving = new AbortController();
    const waits = [
      wait(() => JSON.parse('{')),
      wait(async () => true),
      wait(never, leaving.signal),
      wait(never),
      wait(),
    ];
    await send(1);
    leaving.abort(new Error('gone'));
    await until(caller.close());
    expect(await Promise.all(waits)).toEqual([
      expect.stringContaining('JSON'),
      expect.stringContaining('waitForProgress: the test'),
      'gone',
      'SAGA_CLOSED',
      1,
    ]);
  });
});

it('waitForProgress rejects invalid arguments, and never passes a result off as progress', async () => {
  const { join, until } = await sharedJournal();
  const sagas = await join([]);
  const stub = { id: 'e', result: async () => 'result' };
  for (const args of [
    [],
    [''],
    [Promise.resolve(stub)],
    [stub],
    ['e', {}],
    ['e', never, { ms: 1 }],
  ]) {
    await expect(sagas.waitForProgress(...(args as [string]))).rejects.toThrow('waitForProgress');
  }
  await expect(until(sagas.waitForProgress('e'))).rejects.toMatchObject({ code: 'SAGA_NOT_FOUND' });
});
