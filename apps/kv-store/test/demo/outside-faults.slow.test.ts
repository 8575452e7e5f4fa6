/** The dashboard in Chromium, while a user disturbs the demo from a terminal. The tests share one run. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BuiltDemo, CHROMIUM_ARGS, type RunningDemo, requireChromium } from '@ds/demo/built';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { DemoEvent, NodeView } from '../../src/demo/state.ts';
import { buildDemo, run, untilState } from './built-demo.ts';
import { expectTruthfulPage } from './random-presses.ts';

const executablePath = requireChromium();
const WITHIN = { timeout: 120_000, interval: 50 };

describe.skipIf(executablePath === undefined)('the dashboard', { timeout: 300_000 }, () => {
  const data = mkdtempSync(join(tmpdir(), 'ds-kept-'));
  let built: BuiltDemo;
  let demo: RunningDemo;
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    built = await buildDemo();
    browser = await chromium.launch({ executablePath: executablePath!, args: CHROMIUM_ARGS });
    page = await browser.newPage();
    page.setDefaultTimeout(WITHIN.timeout);
    demo = run(built, ['--records', '2000', '--data', data]);
    await page.goto(await demo.url());
  }, 240_000);

  afterAll(async () => {
    await browser?.close();
    await demo?.close();
    built?.remove();
    rmSync(data, { recursive: true });
  });

  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const shows = (selector: string, words: string) =>
    expect.poll(() => page.locator(selector).textContent(), WITHIN).toContain(words);
  async function nodesThatAre(role: string) {
    await shows('h1', 'nodes are healthy');
    // A leader that has just been resumed still reports that role, until it receives a higher term.
    const { nodes } = await untilState(demo, ({ nodes }) => {
      const running = nodes.filter(({ state }) => state === 'running');
      const others = running.filter(({ status }) => status?.role !== 'follower');
      return others.length === 1 && others[0]!.status?.role === 'leader';
    });
    return nodes.filter(({ state, status }) => state === 'running' && status?.role === role);
  }

  it('offers to restart a node that is paused while it starts, during the import', async () => {
    const isStarting = ({ state, pid }: NodeView) => state === 'starting' && pid !== undefined;
    const { nodes } = await untilState(
      demo,
      ({ phase, nodes }) => phase === 'importing' && nodes.some(isStarting),
    );
    const { id, pid } = nodes.find(isStarting)!;
    process.kill(pid!, 'SIGSTOP');
    await untilState(demo, ({ nodes }) => nodes.some(({ state }) => state === 'killed'));
    await shows('.import', `The import waits, because ${id} is down`);
    await press(`Restart ${id}`);
  });

  it('offers to restart a node that is killed during the import, and loses nothing', async () => {
    // After the demo's first kill, it restarts only that node by itself.
    const state = await untilState(demo, (state) => state.import.marks.length > 0);
    const { id, pid } = state.nodes.find(({ id }) => id !== state.import.marks[0]!.node)!;
    process.kill(pid!, 'SIGKILL');
    await shows('.events', `${id} was killed from outside`);
    await press(`Restart ${id}`);
    await shows('.import', '0 lost, 0 wrong');
  });

  it('marks a paused leader as silent, and shows only its successor as the leader', async () => {
    const [leader] = await nodesThatAre('leader');
    process.kill(leader!.pid!, 'SIGSTOP');
    await shows('h1', `${leader!.id} is silent, and writes continue`);
    await expectTruthfulPage(page, demo);
    process.kill(leader!.pid!, 'SIGCONT');
  });

  it('reports no majority while both followers are paused', async () => {
    const followers = await nodesThatAre('follower');
    for (const { pid } of followers) process.kill(pid!, 'SIGSTOP');
    await shows('h1', 'No majority');
    await expectTruthfulPage(page, demo);
    for (const { pid } of followers) process.kill(pid!, 'SIGCONT');
  });

  it('says how many nodes a majority lacks', async () => {
    await shows('h1', 'All three nodes are healthy');
    const ids = (await untilState(demo, () => true)).nodes.map(({ id }) => id);
    for (const id of ids) await press(`Kill ${id}`);
    await shows('.headline', 'Bring two back');
    await press(`Restart ${ids[0]}`);
    await shows('.headline', 'Bring one back');
    for (const id of ids.slice(1)) await press(`Restart ${id}`);
  });

  it('gives advice that can be followed, if a removal would leave no majority', async () => {
    for (const count of ['three', 'four']) {
      await shows('h1', `All ${count} nodes are healthy`);
      await press('Add node');
    }
    await shows('h1', 'All five nodes are healthy');
    const [first, second, live] = (await nodesThatAre('follower')).map(({ id }) => id);
    for (const id of [first, second]) await press(`Kill ${id}`);
    await shows('h1', '2 nodes are unavailable');
    // A leader refuses the removal once it has missed the two for a while, and before that, it waits.
    const killed = await untilState(demo, () => true);
    await untilState(demo, ({ nowMs }) => nowMs > killed.nowMs + 3_000);
    await press(`Remove ${live}`);
    await shows('.headline', `: press Restart on ${first}`);
    await press(`Restart ${first}`);
    await shows('.events', `${live} was removed`);
    await press(`Restart ${second}`);
  });

  it('removes and adds a node at the first attempt while the first of four is paused', async () => {
    await shows('h1', 'All four nodes are healthy');
    const { nodes, events: earlier } = await untilState(demo, () => true);
    const [paused, removed] = nodes as [NodeView, NodeView];
    process.kill(paused.pid!, 'SIGSTOP');
    onTestFinished(() => void process.kill(paused.pid!, 'SIGCONT'));
    await shows('h1', `${paused.id} is silent, and writes continue`);

    for (const [button, outcome] of [
      [`Remove ${removed.id}`, 'left'],
      ['Add node', 'joined'],
    ] as const) {
      await press(button);
      const isEnd = ({ sequence, kind, text }: DemoEvent) =>
        sequence > earlier.at(-1)!.sequence && (kind === outcome || text.includes('be retried'));
      const { events } = await untilState(demo, ({ events }) => events.some(isEnd));
      expect(events.find(isEnd)).toMatchObject({ kind: outcome });
    }
  });

  it('says in its own words that a command did not arrive', async () => {
    await page.route('**/api/kill-leader', (route) => route.abort());
    await press('Kill leader');
    await shows('.banner', 'The demo did not answer this command');
  });

  it('refuses to reuse its data for fewer records', async () => {
    expect(await demo.close()).toBe(0);
    demo = run(built, ['--headless', '--records', '1000', '--data', data]);
    expect(await demo.exited).toBe(1);
    expect(demo.output).toContain('pass --records 2000, or choose another --data DIR');
  });
});
