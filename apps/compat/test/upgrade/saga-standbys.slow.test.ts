/** A worker of 0.10.0 meets the standbys and the skips that this checkout stores. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-sagas.ts';

const RELEASE = '0.10.0';

function amount(payload: unknown): number {
  if (typeof payload !== 'number') throw new Error('not an amount');
  return payload;
}

function definitionsOf({ saga }: typeof current) {
  const account = saga('account', { signals: { paid: amount, close: null } }, async (ctx) => {
    await ctx.receive('close');
    const amounts: number[] = [];
    while (amounts.at(-1) !== 0) amounts.push(await ctx.receive('paid'));
    return amounts;
  });
  const unknown = saga('unknown', async () => {});
  const order = saga('order', { parkOnBug: true }, async (ctx) => {
    await ctx.child('parcel', unknown, undefined, { compensate() {} });
    throw new Error('not paid');
  });
  return [account, order];
}

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(`sagas and ${RELEASE}`, () => {
  let work: string;
  let released: typeof current;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'ds-saga-standbys-'));
    extractRelease(RELEASE, join(work, 'release'));
    const file = join(work, 'old.mjs');
    await bundle(join(import.meta.dirname, 'released-sagas.ts'), join(work, 'release'), file);
    released = await import(pathToFileURL(file).href);
  });
  afterAll(() => rmSync(work, { recursive: true, force: true }));

  async function deploy() {
    const clock = new ManualClock({ wallMs: Date.UTC(2030, 0) });
    const shared = await openJournal({ store: new MemoryStore(), clock });
    const until = async <T>(promise: Promise<T>): Promise<T> =>
      (await Promise.all([promise, clock.run(6_000)]))[0];
    const open = (release: typeof current, sagas = definitionsOf(release)) => {
      const journal = new Proxy(shared, {
        get: (_, name) => (name === 'store' ? null : Reflect.get(shared, name)?.bind?.(shared)),
      });
      return until(release.openSagas({ journal, clock, sagas }));
    };
    return { open, until, old: await open(released), client: await open(current, []) };
  }

  test.each([
    ['the release', [1, 0]],
    ['this checkout, before a rollback,', [1, 3, 0]],
  ])('no key is delivered twice if %s decides the standbys', async (decider, expected) => {
    const { open, until, old, client } = await deploy();
    await until(old.startByName('account', 'a'));
    await until(old.close());
    const sent = { repeated: [1, 2], corrected: ['much', 3], last: [0] };
    for (const [idempotencyKey, payloads] of Object.entries(sent)) {
      for (const each of payloads)
        await until(client.signal('a', 'paid', each, { idempotencyKey }));
    }
    if (decider !== 'the release') await until((await open(current)).close());

    const worker = await open(released);
    await until(client.signal('a', 'close'));
    expect(await until(worker.result('a'))).toEqual(expected);
    for (const sagas of [client, worker]) {
      expect(await until(sagas.receipt('a', 'repeated'))).toEqual({ status: 'applied' });
      await until(sagas.close());
    }
  });

  test('a history replays in which the release has not compensated a skipped child', async () => {
    const { until, old, client } = await deploy();
    await until(old.startByName('order', 'o'));
    await until(client.skip('o', 'parcel'));
    for (const sagas of [client, old]) {
      expect(await until(sagas.describe('o'))).toMatchObject({ ending: 'compensated' });
      await until(sagas.close());
    }
  });
});
