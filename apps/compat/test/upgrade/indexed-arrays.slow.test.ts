/** A rolling upgrade gives indexes their entries for array elements with null, on every replica. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectCluster } from '@ds/cluster';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import type { Order, Written } from './indexed-member.ts';

const PATIENT = { timeout: 120_000, interval: 200 };
const NAMES = ['a', 'b', 'c'];
/** The rollback of `a` comes before the last member is upgraded. */
const DEPLOYS = ['a new', 'b new', 'a old', 'c new', 'a new'];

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

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `after an upgrade from ${PREVIOUS_RELEASE} under load, all replicas have equal, complete indexes`,
  async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-indexed-arrays-'));
    const running = new Map<string, { child: ChildProcess; messages: unknown[] }>();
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
    async function start(self: string, release: string): Promise<void> {
      const options = { name: 'shop', members, key, token, self, directory: join(work, self) };
      const given = JSON.stringify([`run${++runs}`, options]);
      const child = fork(join(work, `${release}.mjs`), [given], { execArgv: [] });
      const messages: unknown[] = [];
      child.on('message', (message: Written | string) => {
        messages.push(message);
        if (typeof message !== 'string') ledger.set(message[0], message[1]);
      });
      running.set(self, { child, messages });
      await vi.waitFor(() => expect(messages.length).toBeGreaterThan(15), PATIENT);
    }
    async function stop(self: string): Promise<void> {
      const { child } = running.get(self)!;
      child.send('exit');
      expect(await once(child, 'close')).toEqual([0, null]);
    }

    await Promise.all(NAMES.map((self) => start(self, 'old')));
    for (const [self, release] of DEPLOYS.map((deploy) => deploy.split(' '))) {
      await stop(self!);
      await start(self!, release!);
    }

    await using client = await connectCluster({ members, token, onProblem: () => {} });
    const orders = await client.store<Order>('orders', undefined, { encoding: 'json' });
    /** The orders whose keys start with `prefix`, and that have an item with that day. */
    async function expectFound(day: number | null, prefix = ''): Promise<void> {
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

    // The load continues during the repair, but nobody rewrites the orders of the first run.
    await vi.waitFor(() => expectFound(null, 'run1-'), PATIENT);
    for (const { child, messages } of running.values()) {
      child.send('rest');
      await vi.waitFor(() => expect(messages).toContain('resting'), PATIENT);
    }
    for (const day of [null, 12, 13, 14]) await expectFound(day);

    await Promise.all(NAMES.map(stop));
    const [first, ...others] = await Promise.all(NAMES.map((self) => entriesIn(join(work, self))));
    const days = [...ledger.values()].flatMap((order) => [
      ...new Set(order?.items.map(({ shippedOn }) => shippedOn)),
    ]);
    expect(first!.flat()).toHaveLength(2 * days.length);
    expect(others).toEqual([first, first]);
  },
  400_000,
);
