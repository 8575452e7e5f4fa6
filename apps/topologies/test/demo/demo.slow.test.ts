/** The built demo with real processes: from the command line, and in Chromium. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BuiltDemo, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
// @boundaries-ignore the transport's tests know whether the server is installed
import { hasNats } from '../../../../packages/transport-nats/test/nats-server.ts';
// @boundaries-ignore the selection of tests is decided once, at the root
import { IS_EXTENDED } from '../../../../scripts/testing/extended.ts';
import { PROGRAMS } from '../../programs.ts';
import type { Result } from '../../src/verdict.ts';
import { measureFailover } from './failover.ts';

/** From the file names, because importing the topologies would compile every package again. */
const NAMES = readdirSync(new URL('../../src/topologies', import.meta.url))
  .map((file) => basename(file, '.ts'))
  .filter((name) => name !== 'index');
const executablePath = requireChromium();
const WITHIN = { timeout: 180_000, interval: 100 };

// The runs mostly wait on timers, so they all overlap.
vi.setConfig({ maxConcurrency: NAMES.length + 4 });

let built: BuiltDemo;
beforeAll(async () => {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  built = await BuiltDemo.build({
    root,
    programs: { ...PROGRAMS, failover: 'test/demo/failover-node.ts' },
  });
});
afterAll(() => built?.remove());

it.concurrent.for(IS_EXTENDED ? NAMES : ['sharded-raft', 'last-write-wins'])(
  '%s keeps its guarantees under the scripted faults, and leaves no files',
  async (name, { onTestFinished }) => {
    // A low rate saves CPU, but an isolated leader must get writes before its lease ends.
    const rate = name === 'asynchronous' ? '25' : '10';
    const demo = built.run(['--headless', '--json', '--topology', name, '--rate', rate]);
    onTestFinished(async () => void (await demo.close()));
    expect(await demo.exited, demo.output).toBe(0);
    const { results } = demo.result<{ results: Result[] }>();
    expect(results).toMatchObject([{ topology: name, violations: [], converged: true }]);
    expect(demo.output).toMatch(/kill -9.*partition.*is slow.*n4 joins.*Lost writes/s);
    if (name === 'last-write-wins') expect(results[0]!.lostWrites).toBeGreaterThan(0);
    if (['raft', 'paxos', 'single-leader', 'chain'].includes(name)) {
      expect(results[0]!.minorityAvailability ?? 0).toBe(0);
    }
    if (name === 'asynchronous') expect(results[0]!.listedLostWrites).toBeGreaterThan(0);
    if (name === 'multi-leader') expect(results[0]!.conflicts).toBeGreaterThan(0);
    if (name.startsWith('sharded')) {
      expect(demo.output).toMatch(
        /s4 is being added.*s4 \d.*s1 is being drained.*kill -9.*per shard: s2 \d+, s3/s,
      );
    }
    if (name === 'sharded-raft') {
      expect(demo.output).toMatch(/bank opens.*prepares a transfer.*kill -9.*final total 800;/s);
      expect(results[0]!.bank).toMatchObject({ wrongTotals: [], errors: [] });
      expect(results[0]!.bank!.unknown).toBeGreaterThan(0);
    }
    expect(demo.leftovers()).toEqual([]);
  },
);

it.concurrent('rejects an unknown topology, and lists the known ones', async () => {
  const demo = built.run(['--topology', 'ring']);
  expect(await demo.exited).toBe(2);
  await demo.close();
  expect(demo.output).toMatch(/must be one of single, raft, .*got 'ring'/);
});

it.skipIf(!hasNats).concurrent(
  'raft keeps its guarantees under the scripted faults on NATS',
  async ({ expect, onTestFinished }) => {
    const args = ['--headless', '--json', '--topology', 'raft', '--rate', '10'];
    const demo = built.run([...args, '--transport', 'nats']);
    onTestFinished(async () => void (await demo.close()));
    expect(await demo.exited, demo.output).toBe(0);
    const results = [{ violations: [], converged: true }];
    expect(demo.result()).toMatchObject({ transport: 'nats', results });
    expect(demo.leftovers()).toEqual([]);
  },
);

it.concurrent.for([
  ['udp', 2, "--transport must be one of websocket, nats, got 'udp'"],
  ['nats', 1, 'missing-server was not found: install it'],
] as const)('explains why --transport %s cannot run', async ([name, code, message], { expect }) => {
  const NATS_SERVER = join(built.directory, 'missing-server');
  const demo = built.run(['--headless', '--transport', name], { NATS_SERVER });
  expect([await demo.exited, demo.leftovers()]).toEqual([code, []]);
  await demo.close();
  expect(demo.output).toContain(message);
});

it.skipIf(executablePath === undefined).concurrent(
  'the page injects faults, shows their effect and measures the run',
  async ({ expect, onTestFinished }) => {
    const demo = built.run(['--rate', '10']);
    onTestFinished(async () => void (await demo.close()));
    const browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox'],
    });
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ reducedMotion: 'reduce' });
    page.setDefaultTimeout(WITHIN.timeout);
    const url = await demo.url();
    const complaints: string[] = [];
    page.on('request', (sent) => sent.url().startsWith(url) || complaints.push(sent.url()));
    page.on('pageerror', ({ message }) => complaints.push(message));
    page.on('console', (line) => line.type() === 'error' && complaints.push(line.text()));
    await page.goto(url);
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const shows = (selector: string, pattern: RegExp) =>
      expect.poll(() => page.locator(selector).textContent(), WITHIN).toMatch(pattern);
    const appears = (selector: string) => page.locator(selector).first().waitFor();

    await shows('[data-anomaly="Write skew"]', /(✗ A \+ B ends at -100.*){2}(✓.*){2}/);

    await shows('[data-transport]', /over WebSockets/);

    await press('Leaderless, quorum');
    await appears('[data-topology=leaderless][data-mode=manual]');
    await shows('pre', /openLeaderless\(.*'siblings'/s);
    await shows('.picture svg', /[1-9]\d* messages\/s/);
    await appears('[data-lane=n1] .ok');

    await press('Cut off n1');
    await appears('[data-lane=n1] .failed');
    await shows('[data-node=n1]', /cut off.*lag [1-9]/);
    await shows('[data-node=n2]', /gossip suspects n1/);
    await press('Reconnect n1');
    await press('Kill n3');
    await shows('[data-node=n3]', /dead/);
    await press('Restart n3');
    await press('Slow n2');
    await shows('[data-node=n2]', /replica slow/);
    await press('Heal and measure');
    await shows('[data-row=manual]', /quorum0 of [1-9].*✓ no loss, fresh reads/);

    await press('Sharded Raft');
    await appears('[data-topology=sharded-raft][data-mode=manual]');
    await shows('[data-shard=s2] .load', /[1-9]/);
    await press('Add s4');
    await appears('[data-slot] span[data-owner=s4]');
    await press('Slot 1');
    await press('Move slot 1 to s3');
    await appears('[data-slot="1"] span[data-owner=s3]');
    await press('Drain s2');
    await shows('[data-shard=s2]', /spare/);
    await shows('.bank', /total is 800 ✓.*\([1-9]\d* across shards/);
    expect(complaints).toEqual([]);

    expect((await fetch(`${url}kill/n9`, { method: 'POST' })).status).toBe(404);
    demo.signal('SIGINT');
    expect([await demo.exited, demo.leftovers()]).toEqual([0, []]);
  },
);

// The tests of @ds/cluster bound the pause, in simulated time.
it('after kill -9 of a single leader, writes resume and the last one is kept', async ({
  signal,
}) => {
  const failover = await measureFailover(join(built.directory, 'failover.js'), signal);
  console.log(`failover with default settings: ${JSON.stringify(failover)}`);
  expect(failover.earlierWrite).toBe('before');
});
