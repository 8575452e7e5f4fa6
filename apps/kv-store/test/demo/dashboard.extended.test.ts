/**
 * The dashboard in Chromium against a real cluster. The tests share one run of the demo, and each
 * leaves three healthy nodes to the next, until the random presses.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BuiltDemo, type RunningDemo, requireChromium } from '@ds/demo/built';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { buildDemo, isAlive, run, untilState } from './built-demo.ts';
import { expectTruthfulPage, pressAtRandom } from './random-presses.ts';

const executablePath = requireChromium();
const WITHIN = { timeout: 60_000, interval: 50 };

describe.skipIf(executablePath === undefined)('the dashboard, in Chromium', () => {
  let built: BuiltDemo;
  let demo: RunningDemo;
  let browser: Browser;
  let page: Page;
  const requested: string[] = [];
  const complaints: string[] = [];
  const gates = mkdtempSync(join(tmpdir(), 'ds-gates-'));
  const hold = (gate: 'scan' | 'join'): void => writeFileSync(join(gates, gate), '');
  const release = (gate: 'scan' | 'join'): void => rmSync(join(gates, gate));

  beforeAll(async () => {
    built = await buildDemo();
    hold('scan');
    const server = join(import.meta.dirname, 'programs/gated-server.mjs');
    demo = run(built, ['--records', '2000', '--server', server], { DS_TEST_GATES: gates });
    browser = await chromium.launch({
      executablePath: executablePath!,
      args: ['--no-sandbox', '--disable-background-networking'],
    });
    page = await browser.newPage();
    page.setDefaultTimeout(WITHIN.timeout);
    page.on('request', (request) => requested.push(request.url()));
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning')
        complaints.push(message.text());
    });
    await page.goto(await demo.url());
    await page.evaluate(() => Object.assign(globalThis, { loadedOnce: true }));
  }, 240_000);

  afterAll(async () => {
    await browser?.close();
    await demo?.close();
    built?.remove();
    rmSync(gates, { recursive: true });
  });

  const card = (id: string) => page.locator(`[data-node=${id}]`);
  const leader = () => page.locator('[data-node].leader');
  const text = (selector: string) => page.locator(selector).textContent();
  const saysOf = (id: string) => card(id).textContent();
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const shows = (selector: string, words: string) =>
    expect.poll(() => text(selector), WITHIN).toContain(words);
  const idsOf = (selector: string): Promise<string[]> =>
    page.locator(selector).evaluateAll((all) => all.map((one) => one.getAttribute('data-node')!));
  const stateNow = () => untilState(demo, () => true);

  it('says which node the verification waits for, and goes on after its restart', async () => {
    await untilState(demo, ({ phase }) => phase === 'verifying');
    const { id } = await killLeader(() => press('Kill leader'));
    release('scan');
    await shows('.import', `The verification waits, because ${id} is down: press Restart on ${id}`);
    await shows('.import', '4,000 of 6,000 copies');
    await press(`Restart ${id}`);
    await shows('.import', '6,000 of 6,000 copies');
  }, 240_000);

  it('shows the import, the kills and the verdict', async () => {
    await expect
      .poll(() => text('.import'), { ...WITHIN, timeout: 200_000 })
      .toContain('0 lost, 0 wrong');
    expect(await text('.import')).toContain('2,000 records');
    expect(await page.locator('.mark.leader-killed').count()).toBe(2);
    expect(await page.locator('.mark').count()).toBe(5);
    // One node was added and another removed.
    expect(await card('n4').count()).toBe(1);
    expect(await page.locator('[data-node]').count()).toBe(3);
    await expect.poll(() => text('h1'), WITHIN).toBe('All three nodes are healthy');
  }, 240_000);

  it('shows a new leader in a higher term after "Kill leader"', async () => {
    const button = page.getByRole('button', { name: 'Kill leader' });
    const { id: before, term } = await killLeader(() => button.click());
    const after = await shownLeader(before);
    expect(await termOf(after)).toBeGreaterThan(term);
    await expect.poll(() => text('h1'), WITHIN).toBe(`${before} is down, and writes continue`);
    await expect.poll(() => text('.events'), WITHIN).toContain(`${after} is the leader in term`);

    await page.getByRole('button', { name: `Restart ${before}` }).click();
    await expect.poll(() => text('.events'), WITHIN).toContain(`${before} is back after`);
    await expect.poll(() => text('h1'), WITHIN).toBe('All three nodes are healthy');
  });

  it('partitions the leader, shows its successor, and lets it rejoin', async () => {
    const before = await shownLeader();
    await page.getByRole('button', { name: `Cut off ${before}` }).click();
    await expect.poll(() => saysOf(before), WITHIN).toContain('cut off');
    await shownLeader(before);
    await page.getByRole('button', { name: `Rejoin ${before}` }).click();
    await expect.poll(() => saysOf(before), WITHIN).toContain('follower');
    await expect.poll(() => text('h1'), WITHIN).toBe('All three nodes are healthy');
  });

  it('adds one node for a double click, which catches up and votes, and removes another', async () => {
    await page.getByRole('button', { name: 'Add node' }).dblclick();
    await expect.poll(() => text('.events'), WITHIN).toContain('n5 is a member after');
    await expect.poll(() => text('h1'), WITHIN).toBe('All four nodes are healthy');
    await page.getByRole('button', { name: 'Remove n4' }).click();
    await expect.poll(() => text('.events'), WITHIN).toContain('n4 was removed');
    await expect.poll(() => card('n4').count(), WITHIN).toBe(0);
    await expect.poll(() => text('h1'), WITHIN).toBe('All three nodes are healthy');
  });

  it('counts only voters towards the majority, and lets a dead newcomer be removed', async () => {
    hold('join');
    await press('Add node');
    await shows('h1', 'n6 is joining');
    const second = await fetch(`${await demo.url()}api/nodes`, { method: 'POST' });
    expect(await second.text()).toContain('n6 is still joining');
    await press('Kill n6');
    await shows('.headline', 'n6 cannot join until it is back');
    release('join');
    const follower = await killFollower();
    await shows('h1', `${follower} is down, and writes continue`);
    await expectTruthfulPage(page, demo);

    await press('Remove n6');
    await shows('.events', 'n6 was removed');
    hold('join');
    await press('Add node');
    await shows('.headline', 'n7 catches up first');
    expect(await text('h1')).not.toContain('No majority');
    release('join');
    await shows('.events', 'n7 is a member after');
    await press(`Remove ${follower}`);
    await shows('h1', 'All three nodes are healthy');
  });

  it('says that a removal waits for a majority, and restarts nodes meanwhile', async () => {
    await press('Add node');
    await shows('h1', 'All four nodes are healthy');
    const [removed, other] = [await killFollower(), await killFollower()];
    await shows('h1', 'No majority: writes wait');
    // A leader without a majority steps down. Until then it could append the removal.
    await expect.poll(() => leader().count(), WITHIN).toBe(0);
    await shows('.headline dl', 'writes0/s');
    await press(`Remove ${removed}`);
    await shows('.headline', `and so does removing ${removed}`);
    expect(await saysOf(removed)).toContain('being removed');

    await press(`Restart ${removed}`);
    await shows('.events', `${removed} was removed`);
    await press(`Restart ${other}`);
    await shows('h1', 'All three nodes are healthy');
    await expectTruthfulPage(page, demo);
  });

  it('gives no failover time for a leader that was killed without load', async () => {
    const setLoad = async (load: string): Promise<void> => {
      await page.locator('.segments').getByText(load).click();
      await untilState(demo, (state) => state.load === load);
    };
    await setLoad('off');
    const { elections } = await stateNow();
    const { id } = await killLeader(() => press('Kill leader'));
    await shownLeader(id);
    await shows('h1', `${id} is down, and writes are still possible`);
    const { nowMs } = await stateNow();
    await setLoad('light');
    const later = await untilState(demo, ({ samples }) =>
      samples.some(({ atMs, putsPerSecond }) => atMs > nowMs && putsPerSecond > 0),
    );
    expect(later.elections).toEqual(elections);
    expect(await page.locator('.events li').first().textContent()).not.toContain('resumed');
    await press(`Restart ${id}`);
    await shows('h1', 'All three nodes are healthy');
  });

  it('can be operated by keyboard alone', async () => {
    const { id: before } = await killLeader(async () => {
      // Tab skips the button while an election disables it.
      await vi.waitFor(async () => {
        await page.getByRole('radio', { name: 'light' }).focus();
        await page.keyboard.press('Tab');
        await page.keyboard.press('Tab');
        expect(await page.locator(':focus').allTextContents()).toEqual(['Kill leader']);
      }, WITHIN);
      await page.keyboard.press('Enter');
    });
    await page.getByRole('button', { name: `Restart ${before}` }).focus();
    await page.keyboard.press('Enter');
    await expect.poll(() => text('h1'), WITHIN).toBe('All three nodes are healthy');
  });

  it('explains its terms, and keeps every button on the screen of a phone', async () => {
    expect(await text('.terms')).toContain('skips up to 1,000 numbers');
    for (const width of [320, 375]) {
      await page.setViewportSize({ width, height: 700 });
      const rightmost = () =>
        page
          .locator('button')
          .evaluateAll((all) => Math.max(...all.map((one) => one.getBoundingClientRect().right)));
      await expect.poll(rightmost, WITHIN).toBeLessThanOrEqual(width);
    }
  });

  it("agrees with the nodes' own status after each of many random presses and signals", async () => {
    await page.setViewportSize({ width: 1_280, height: 720 });
    const seed = Number(process.env.DS_SEED ?? 1);
    const { verbs, titles } = await pressAtRandom(page, demo, seed, 40);
    expect([...verbs]).toEqual(
      expect.arrayContaining(['Add', 'Cut', 'Kill', 'Remove', 'Restart', 'SIGKILL', 'SIGSTOP']),
    );
    expect([...titles]).toContain('No majority: writes wait');
  }, 600_000);

  it('loaded once, contacted only its supervisor, and logged no error', async () => {
    expect(await page.evaluate(() => 'loadedOnce' in globalThis)).toBe(true);
    const origin = new URL(await demo.url()).origin;
    const outside = requested.filter((url) => new URL(url).origin !== origin);
    expect(outside.filter((url) => !url.startsWith('data:'))).toEqual([]);
    expect(complaints).toEqual([]);
  });

  it('ends at Ctrl-C with all its processes, in whatever state the presses left it', async () => {
    const { nodes } = await stateNow();
    expect(await demo.close()).toBe(0);
    expect(nodes.filter(({ pid }) => pid !== undefined && isAlive(pid))).toEqual([]);
  });

  async function killFollower(): Promise<string> {
    await page.locator('[data-node].follower').first().waitFor();
    const [id] = await idsOf('[data-node].follower');
    await press(`Kill ${id}`);
    await expect.poll(() => saysOf(id!), WITHIN).toContain('killed');
    return id!;
  }

  /** Waits until the page shows exactly one leader, other than `former`. */
  function shownLeader(former?: string): Promise<string> {
    return vi.waitFor(async () => {
      const ids = await idsOf('[data-node].leader');
      expect(ids).toHaveLength(1);
      expect(ids).not.toContain(former);
      return ids[0]!;
    }, WITHIN);
  }

  /**
   * Presses "Kill leader", and checks that the killed node has led since. On a busy machine,
   * leadership can move at any time, and a press during an election has no effect.
   */
  async function killLeader(press: () => Promise<void>): Promise<{ id: string; term: number }> {
    const eventsNow = async () => (await stateNow()).events;
    const earlier = await eventsNow();
    const since = earlier.at(-1)!.sequence;
    const lastElection = earlier.findLast(({ kind }) => kind === 'leader')!;
    for (let presses = 0; presses < 5; presses += 1) {
      await Promise.all([page.waitForResponse(/kill-leader$/), press()]);
      const events = await eventsNow();
      const kill = events.find(({ kind, sequence }) => kind === 'kill' && sequence > since);
      if (kill === undefined) continue;
      const id = kill.node!;
      const elected = events.findLast(({ kind, node }) => kind === 'leader' && node === id);
      expect(elected?.sequence).toBeGreaterThanOrEqual(lastElection.sequence);
      await expect.poll(() => saysOf(id), WITHIN).toContain('killed');
      return { id, term: Number(/term (\d+)/.exec(elected!.text)![1]) };
    }
    throw new Error('"Kill leader" killed no node');
  }

  async function termOf(id: string): Promise<number> {
    return Number((await card(id).locator('.term').textContent())?.replace('term ', ''));
  }
});
