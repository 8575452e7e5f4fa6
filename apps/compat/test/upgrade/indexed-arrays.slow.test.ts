/** Upgrades leave every replica with the same index entries, also for array elements with null. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectCluster } from '@ds/cluster';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import type { Order, Written } from './indexed-member.ts';

const PATIENT = { timeout: 120_000, interval: 200 };
const NAMES = ['a', 'b', 'c'];
/** The last release whose indexes lack those entries. */
const WITHOUT_NULL_ELEMENTS = '0.14.0';

/** The index entries in the engines of a stopped member, for each shard. */
async function entriesIn(directory: string): Promise<string[][]> {
  const engines = readdirSync(join(directory, 'stores'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('/store'))
    .sort();
  const shards: string[][] = [];
  for (const path of engines) {
    const location = { fileSystem: nodeFileSystem(), directory: join(directory, 'stores', path) };
    await using engine = await openLsmStore(location);
    const keys = Array.from(engine.range({}), ({ key }) => Buffer.from(key).toString('latin1'));
    // After the state machine's prefix comes the space of global or local entries.
    shards.push(keys.filter((key) => key[1] === 'g' || key[1] === 'i'));
  }
  return shards;
}

/** Three members that run `oldRelease`, and write. */
async function startShop(oldRelease: string) {
  const work = mkdtempSync(join(tmpdir(), 'ds-indexed-arrays-'));
  const running = new Map<string, { child: ChildProcess; writes: Written[]; texts: string[] }>();
  onTestFinished(() => {
    for (const { child } of running.values()) child.kill('SIGKILL');
    rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  });
  const program = join(import.meta.dirname, 'indexed-member.ts');
  extractRelease(oldRelease, join(work, 'release'));
  await bundle(program, join(work, 'release'), join(work, 'old.mjs'));
  await bundle(program, ROOT, join(work, 'new.mjs'));
  const members = await freeAddresses(NAMES);
  const [key, token] = [
    'a secret of more than 32 characters',
    'a token of more than 32 characters',
  ];

  const ledger = new Map<string, Order | undefined>();
  let runs = 0;
  async function start(self: string, release: string): Promise<void> {
    const directory = join(work, self);
    const options = { name: 'shop', bootstrap: true, members, key, token, self, directory };
    const given = JSON.stringify([`run${++runs}`, options]);
    const child = fork(join(work, `${release}.mjs`), [given], { execArgv: [] });
    const [writes, texts]: [Written[], string[]] = [[], []];
    child.on('message', (message: Written | string) => {
      if (typeof message === 'string') texts.push(message);
      else {
        writes.push(message);
        ledger.set(message[0], message[1]);
      }
    });
    running.set(self, { child, writes, texts });
    await expectWrites(self);
  }

  async function stop(self: string): Promise<void> {
    const { child } = running.get(self)!;
    child.send('exit');
    expect(await once(child, 'close')).toEqual([0, null]);
  }

  async function deploy(self: string, release: string): Promise<void> {
    await stop(self);
    await start(self, release);
  }

  async function expectWrites(self: string): Promise<void> {
    const { writes } = running.get(self)!;
    const before = writes.length;
    await vi.waitFor(() => expect(writes.length).toBeGreaterThan(before + 15), PATIENT);
  }

  async function expectReport(self: string, text: RegExp): Promise<void> {
    await vi.waitFor(() => expect(running.get(self)!.texts.join('\n')).toMatch(text), PATIENT);
  }

  const connect = () => connectCluster({ members, token, onProblem: () => {} });

  /** The orders whose keys start with `prefix`, and that have an item with that day. */
  async function expectFound(day: number | null, prefix = ''): Promise<void> {
    await using client = await connect();
    const orders = await client.store<Order>('orders', undefined, { encoding: 'json' });
    const wanted = [...ledger]
      .filter(([, order]) => order?.items.some(({ shippedOn }) => shippedOn === day))
      .map(([key]) => key);
    for (const index of ['local', 'global']) {
      const { entries } = await orders.query(index, { eq: ['ada', day], limit: 1_000 });
      const [found, expected] = [entries.map(({ key }) => key), wanted].map((keys) =>
        keys.filter((key) => key.startsWith(prefix)).sort(),
      );
      expect(found, index).toEqual(expected);
      expect(found).not.toEqual([]);
    }
  }

  /** The load continues during the repair, but nobody rewrites the orders of the first run. */
  const expectRepair = () => vi.waitFor(() => expectFound(null, 'run1-'), PATIENT);

  /** Stops all members. */
  async function expectEqualIndexes(): Promise<void> {
    for (const [self, { child }] of running) {
      child.send('rest');
      await expectReport(self, /^resting$/m);
    }
    for (const day of [null, 12, 13, 14]) await expectFound(day);

    await Promise.all(NAMES.map(stop));
    const [first, ...others] = await Promise.all(NAMES.map((self) => entriesIn(join(work, self))));
    const days = [...ledger.values()].flatMap((order) => [
      ...new Set(order?.items.map(({ shippedOn }) => shippedOn)),
    ]);
    expect(first!.flat()).toHaveLength(2 * days.length);
    expect(others).toEqual([first, first]);
  }

  await Promise.all(NAMES.map((self) => start(self, 'old')));
  return { start, stop, deploy, expectRepair, expectEqualIndexes };
}

describe.skipIf(!hasRelease(WITHOUT_NULL_ELEMENTS) && process.env.CI !== 'true')(
  'all replicas have equal, complete indexes',
  { timeout: 400_000 },
  () => {
    test(`after a rolling upgrade from ${PREVIOUS_RELEASE} under load, and a rollback`, async () => {
      const shop = await startShop(PREVIOUS_RELEASE);
      for (const self of NAMES) await shop.deploy(self, 'new');
      await shop.deploy('a', 'old');
      await shop.expectRepair();
      await shop.expectEqualIndexes();
    });

    test(`after all members of ${WITHOUT_NULL_ELEMENTS} have stopped, and started again`, async () => {
      const shop = await startShop(WITHOUT_NULL_ELEMENTS);
      await Promise.all(NAMES.map(shop.stop));
      await Promise.all(NAMES.map((self) => shop.start(self, 'new')));
      await shop.expectRepair();
      await shop.expectEqualIndexes();
    });
  },
);
