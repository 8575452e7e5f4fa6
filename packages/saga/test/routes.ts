/** The guarantees of starts, signals and timeouts, which hold by whichever route a request comes. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Definition, type Sagas, saga } from '../src/index.ts';

/** One deployment, and one way to reach it. */
export interface Route<Tx> {
  /** Starts a process. It is closed when the test ends. */
  join(sagas: Definition[]): Promise<Sagas<Tx>>;
  /** Makes a call with the options of this route, and commits it. */
  send<T>(call: (options: { transaction?: object }) => Promise<T>): Promise<T>;
  /** Awaits a promise while time passes. */
  until<T>(promise: Promise<T>): Promise<T>;
  /** Lets time pass while no worker runs. */
  skip(ms: number): Promise<void>;
}

const TIMEOUT_MS = 50_000;

function amount(payload: unknown): number {
  if (typeof payload !== 'number') throw new TypeError('not an amount');
  return payload;
}

function buggy(): never {
  throw new ReferenceError('toCents is not defined');
}

const ORDERS = {
  function: (check: (payload: unknown) => unknown = amount) =>
    saga('order', { signals: { paid: check } }, async (ctx) => ({
      paid: await ctx.receive('paid', { timeoutMs: TIMEOUT_MS }),
    })),
  builder: (check: (payload: unknown) => unknown = amount) =>
    saga('order').signal('paid', { timeoutMs: TIMEOUT_MS, check }),
};

/** @param sender `'worker'` for direct calls of a process that has the definitions */
export function testRoute<Tx>(
  open: () => Promise<Route<Tx>>,
  sender: 'worker' | 'client' = 'client',
): void {
  async function deploy(definition: Definition) {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const route = await open();
    const { join, send, until } = route;
    const worker = await join([definition]);
    const caller = sender === 'worker' ? worker : await join([]);
    const signal = (id: string, name: string, payload: unknown, idempotencyKey?: string) =>
      send((options) =>
        caller.signal(id, name, payload, {
          ...options,
          ...(idempotencyKey !== undefined && { idempotencyKey }),
        }),
      );
    /** A refusal reaches the caller as an error or as a receipt. */
    const outcomeOf = (id: string, name: string, payload: unknown, key: string) =>
      signal(id, name, payload, key).then(
        async () => {
          const receipt = await until(caller.receipt(id, key));
          return receipt?.status === 'refused' ? receipt.error.message : receipt?.status;
        },
        (error) => error.message,
      );
    return { ...route, worker, caller, signal, outcomeOf, warn };
  }

  it('signals arrive once and in order, and one that reuses the id starts the next run', async () => {
    const pair = saga('pair', async (ctx) => [
      await ctx.receive('item'),
      await ctx.receive('item'),
    ]);
    const { send, until, caller } = await deploy(pair);
    const runs = [];
    for (const payload of ['a', 'a', 'b', 'c', 'd']) {
      const item = { name: 'item', payload, idempotencyKey: payload, reuseId: true };
      runs.push(
        await send((options) => caller.signalWithStart('pair', 'p', { ...item, ...options })),
      );
    }
    const results = await until(Promise.all(runs.map((run) => run.result())));
    expect(results.map(String)).toEqual(['a,b', 'a,b', 'a,b', 'c,d', 'c,d']);
  });

  it('a caller gets the progress of its own run, which goes on', async () => {
    const order = saga('order', async (ctx, item: string) => {
      ctx.progress('begun');
      ctx.progress(await ctx.step('checkout', { run: () => `pay for ${item}` }));
      return ctx.receive('paid');
    });
    const { send, until, caller, signal } = await deploy(order);
    for (const item of ['tea', 'pen']) {
      const run = await send((options) =>
        caller.startByName('order', 'o', item, { ...options, reuseId: true }),
      );
      const waits = [run, 'o'].map((each) =>
        caller.waitForProgress(each, (value) => value !== 'begun'),
      );
      expect(await until(Promise.all(waits))).toEqual([`pay for ${item}`, `pay for ${item}`]);
      await signal('o', 'paid', 7);
      expect(await until(run.result())).toBe(7);
    }
  });

  describe.each(Object.entries(ORDERS))('for a %s,', (kind, orderWith) => {
    it('a repeated request does nothing, and an invalid one is visibly refused', async () => {
      const { send, until, caller, outcomeOf } = await deploy(orderWith());
      const start = (input: string) =>
        send((options) => caller.startByName('order', 'o', input, options));
      await start('tea');
      const repeated = await start('tea');
      const other = start('pen').then((run) => until(run.result()));
      await expect(other).rejects.toMatchObject({ code: 'SAGA_ID_TAKEN' });

      expect(await outcomeOf('absent', 'paid', 1, 'a')).toContain("no saga 'absent'");
      expect(await outcomeOf('o', 'payed', 1, 'b')).toContain("no signal 'payed'");
      expect(await outcomeOf('o', 'paid', 'much', 'c')).toContain('not an amount');
      expect(await outcomeOf('o', 'paid', 7, 'c')).toBe('applied');
      expect(await until(repeated.result())).toEqual({ paid: 7 });
      expect(await outcomeOf('o', 'paid', 7, 'c')).toBe('applied');
      expect(await outcomeOf('o', 'paid', 8, 'd')).toContain('too late');
    });

    // The rest is about signals that are acknowledged before the owner has seen them.
    if (sender === 'worker') return;

    it('a signal wins against a timeout that passed while no worker ran', async () => {
      const { join, until, skip, worker, signal } = await deploy(orderWith());
      const ids = ['unpaid', 'a', 'b', 'c', 'd', 'e'];
      await until(Promise.all(ids.map((id) => worker.startByName('order', id))));
      await until(worker.close());
      for (const id of ids.slice(1)) await signal(id, 'paid', 7);
      await skip(TIMEOUT_MS + 1_000);

      const restarted = await join([orderWith()]);
      const results = await until(Promise.all(ids.map((id) => restarted.result(id))));
      expect(results).toEqual(ids.map((id) => (id === 'unpaid' ? {} : { paid: 7 })));
    });

    it('a key counts only once its signal has passed the check', async () => {
      const { join, until, worker, caller, signal } = await deploy(orderWith());
      const run = await until(caller.startByName('order', 'o'));
      await until(worker.close());
      // This worker applies the requests of transactions, and cannot check them.
      await join([saga('other').signal('go')]);
      for (const payload of ['much', 'more', 7, 8]) await signal('o', 'paid', payload, 'key');

      await join([orderWith()]);
      expect(await until(run.result())).toEqual({ paid: 7 });
      expect(await until(caller.receipt('o', 'key'))).toEqual({ status: 'applied' });
    });

    it("only the owner's code judges a signal", async () => {
      const before =
        kind === 'builder'
          ? orderWith()
          : saga('order', { signals: { old: null } }, async () => {});
      const { join, until, outcomeOf } = await deploy(before);
      const owner = await join([orderWith((payload) => `${payload} EUR`)]);
      for (const payload of [1, 'two', 3, 'four']) {
        const run = await until(owner.startByName('order', `${payload}`));
        expect(await outcomeOf(run.id, 'paid', payload, 'key')).toBe('applied');
        expect(await until(run.result())).toEqual({ paid: `${payload} EUR` });
      }
    });

    it('a bug in a check parks the saga, which gets its signal after a rollback', async () => {
      const { join, until, worker, signal } = await deploy(orderWith(buggy));
      const run = await until(worker.startByName('order', 'o'));
      await signal('o', 'paid', 7);
      await expect(until(run.result())).rejects.toThrow(/check of the signal 'paid' has a bug/);
      await until(worker.close());

      const fixed = await join([orderWith()]);
      await expect
        .poll(async () => (await until(fixed.describe('o'))).state, { timeout: 60_000 })
        .not.toBe('parked');
      expect(await until(fixed.result('o'))).toEqual({ paid: 7 });
    });
  });
}
