/** Workers of 0.6.0 and of this checkout share a journal, and reuse one saga's id. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import type { Sagas } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-sagas.ts';

const RELEASE = '0.6.0';
const TRANSACTION = Symbol.for('@ds/cluster/transaction');

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(`sagas and ${RELEASE}`, () => {
  let work: string;
  let released: typeof current;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'ds-saga-runs-'));
    extractRelease(RELEASE, join(work, 'release'));
    const file = join(work, 'old.mjs');
    await bundle(join(import.meta.dirname, 'released-sagas.ts'), join(work, 'release'), file);
    released = await import(pathToFileURL(file).href);
  });
  afterAll(() => rmSync(work, { recursive: true, force: true }));

  async function shop() {
    // The release is reported as outdated.
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const clock = new ManualClock({ wallMs: Date.UTC(2030, 0) });
    const shared = await openJournal({ store: new MemoryStore(), clock });
    const paid: string[] = [];
    const until = async <T>(promise: Promise<T>): Promise<T> => {
      let isSettled = false;
      void Promise.allSettled([promise]).then(() => (isSettled = true));
      for (let turn = 0; !isSettled && turn < 2_000; turn += 1) await clock.run(10);
      expect(isSettled).toBe(true);
      return promise;
    };
    const open = ({ openSagas, saga }: typeof current, isWorker = true) => {
      const cart = saga<string>('cart')
        .signal<'item', string>('item')
        .choice('next', ({ results }) => (results.item === '.' ? 'pay' : 'more'), {
          more: (branch) => branch.continueAsNew(({ input, results }) => input + results.item),
          pay: (branch) =>
            branch.step('paid', {
              run: ({ input }) => paid[paid.push(input) - 1],
              compensate: null,
            }),
        });
      // Like the journal of a cluster, whose transactions commit immediately.
      const own = {
        store: null,
        appendOnceIn: (_: object, writes: never) => shared.append(writes),
      };
      const journal = new Proxy(shared, {
        get: (_, name) =>
          name in own ? Reflect.get(own, name) : Reflect.get(shared, name)?.bind?.(shared),
      });
      return until(openSagas({ journal, clock, sagas: isWorker ? [cart] : [] }));
    };
    const send = async (sagas: Sagas, payload: string, inTransaction = false) => {
      const attempt = { hasCommitted: true, dependOn() {} };
      const more = inTransaction && { transaction: { [TRANSACTION]: { store: 's', tx: attempt } } };
      const options = { input: '', name: 'item', payload, reuseId: true, ...more };
      const run = await until(
        sagas.signalWithStart<string, { paid: string }>('cart', 'c', options),
      );
      // A current worker takes a saga with a signal from the release at its next heartbeat.
      await clock.run(6_000);
      return run;
    };
    return { open, send, until, paid };
  }

  test.each([false, true])(
    'every item is paid once (in transactions: %s)',
    async (inTransaction) => {
      const { open, send, until, paid } = await shop();
      const workers = [await open(released), await open(current)];
      // Three calls per cart, so that each release starts, continues and ends the other's runs.
      for (const [at, item] of [...'ab.cd.ef.gh.'].entries()) {
        const run = await send(workers[at % 2]!, item, inTransaction);
        if (item === '.') expect((await until(run.result())).paid).toBe(paid.at(-1));
      }
      expect(paid).toEqual(['ab', 'cd', 'ef', 'gh']);
      await until(Promise.all(workers.map((each) => each.close())));
    },
  );

  test.each([false, true])(
    'a handle outlasts the release (in transactions: %s)',
    async (inTransaction) => {
      const { open, send, until } = await shop();
      const [old, client] = [await open(released), await open(current, false)];
      for (const item of 'a.') await send(old, item);
      const result = (await send(client, 'b', inTransaction)).result();
      await send(old, 'c');
      await until(old.close());
      const next = await open(current);
      for (const item of 'd.') await send(next, item);
      // The release does not see a current client's direct signal, which waits for the next worker.
      expect((await until(result)).paid).toBe(inTransaction ? 'bcd' : 'cbd');
      await until(Promise.all([client.close(), next.close()]));
    },
  );
});
