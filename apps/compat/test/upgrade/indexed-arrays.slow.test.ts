/**
 * A rolling upgrade gives indexes their entries for array elements with null, on every replica. From
 * then on, a replica that is rolled back stops, unless those indexes were dropped.
 */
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
const REFUSES_STATE = /the shard has format 2; upgrade this member/;
const REFUSES_LOG = /a part holds locks exactly while its record is prepared/;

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

/** Three members that run the previous release, and write. */
async function startShop() {
  const work = mkdtempSync(join(tmpdir(), 'ds-indexed-arrays-'));
  const running = new Map<string, { child: ChildProcess; writes: Written[]; texts: string[] }>();
  onTestFinished(() => {
    for (const { child } of running.values()) child.kill('SIGKILL');
    rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  });
  const program = join(import.meta.dirname, 'indexed-member.ts');
  extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
  await bundle(program, join(work, 'release'), join(work, 'old.mjs'));
  await bundle(program, ROOT, join(work, 'new.mjs'));
  const members = await freeAddresses(NAMES);
  const [key, token] = [
    'a secret of more than 32 characters',
    'a token of more than 32 characters',
  ];

  const ledger = new Map<string, Order | undefined>();
  let runs = 0;
  async function start(self: string, release: string, isIdle = false): Promise<void> {
    const options = { name: 'shop', members, key, token, self, directory: join(work, self) };
    const given = JSON.stringify([isIdle ? 'idle' : `run${++runs}`, options]);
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
    await (isIdle ? expectReport(self, /^started$/m) : expectWrites(self));
  }

  async function stop(self: string): Promise<void> {
    const { child } = running.get(self)!;
    child.send('exit');
    expect(await once(child, 'close')).toEqual([0, null]);
  }

  async function deploy(self: string, release: string, isIdle = false): Promise<void> {
    await stop(self);
    await start(self, release, isIdle);
  }

  async function expectWrites(self: string): Promise<void> {
    const { writes } = running.get(self)!;
    const before = writes.length;
    await vi.waitFor(() => expect(writes.length).toBeGreaterThan(before + 15), PATIENT);
  }

  async function expectReport(self: string, text: RegExp): Promise<void> {
    await vi.waitFor(() => expect(running.get(self)!.texts.join('\n')).toMatch(text), PATIENT);
  }

  /** Also waits until the store reports no problem. */
  async function alter(change: object): Promise<void> {
    const { child, texts } = running.get('a')!;
    child.send(change);
    await vi.waitFor(() => expect(texts).toContain(`altered ${JSON.stringify(change)}`), PATIENT);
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
    const [first, ...others] = await Promise.all(NAMES.map(entriesOf));
    const days = [...ledger.values()].flatMap((order) => [
      ...new Set(order?.items.map(({ shippedOn }) => shippedOn)),
    ]);
    expect(first!.flat()).toHaveLength(2 * days.length);
    expect(others).toEqual([first, first]);
  }

  const entriesOf = (self: string) => entriesIn(join(work, self));

  await Promise.all(NAMES.map((self) => start(self, 'old')));
  const checks = { expectWrites, expectReport, expectRepair, expectEqualIndexes };
  return { ledger, start, stop, deploy, alter, connect, entriesOf, ...checks };
}

describe.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `after an upgrade from ${PREVIOUS_RELEASE} under load`,
  { timeout: 400_000 },
  () => {
    test('all replicas have equal, complete indexes', async () => {
      const shop = await startShop();
      await shop.deploy('a', 'new');
      await shop.deploy('b', 'new');
      // This rollback comes before the last member is upgraded.
      await shop.deploy('a', 'old');
      await shop.deploy('c', 'new');
      await shop.deploy('a', 'new');
      await shop.expectRepair();
      await shop.expectEqualIndexes();
    });

    test('replicas that are rolled back stop, and recover with the next upgrade', async () => {
      const shop = await startShop();
      await shop.deploy('a', 'new');
      await shop.deploy('b', 'new');
      await shop.stop('a');
      await shop.deploy('c', 'new');
      await shop.expectRepair();

      // 'a' was down at the switch, so only the log can tell it.
      await shop.start('a', 'old', true);
      await shop.expectReport('a', REFUSES_LOG);
      await shop.expectWrites('b');
      await shop.deploy('a', 'new');

      await shop.stop('b');
      const before = await shop.entriesOf('b');
      await shop.start('b', 'old', true);
      await shop.expectReport('b', REFUSES_STATE);
      await shop.expectWrites('a');
      await shop.stop('b');
      expect(await shop.entriesOf('b')).toEqual(before);

      await Promise.all(['a', 'c'].map(shop.stop));
      await Promise.all(NAMES.map((self) => shop.start(self, 'old', true)));
      for (const self of NAMES) await shop.expectReport(self, REFUSES_STATE);
      await Promise.all(NAMES.map((self) => shop.deploy(self, 'new')));
      await shop.expectEqualIndexes();
    });

    test('a store without those indexes can be rolled back, and get new replicas', async () => {
      const shop = await startShop();
      for (const self of NAMES) await shop.deploy(self, 'new', true);
      await shop.expectRepair();
      await shop.alter({ indexes: { local: null, global: null } });
      for (const self of NAMES) await shop.deploy(self, 'old', true);

      for (const replicas of [2, 3]) await shop.alter({ replicas });
      await using client = await shop.connect();
      const orders = await client.store<Order>('orders', undefined, { encoding: 'json' });
      for (const [key, order] of shop.ledger) expect((await orders.get(key))?.value).toEqual(order);
    });
  },
);
