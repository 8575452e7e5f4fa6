/** The programs of the browser guide, built by each tool without settings, and run in two tabs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext, vi } from 'vitest';
import { openBrowser } from '../../checks/browser.mjs';
import { capture } from '../../setup/child.mjs';
import { ROOT } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { node, TIMEOUT_MS, unavailable, write } from './project.ts';
import { start, tool } from './toolchain.ts';

interface Setting {
  readonly project: string;
  readonly httpPort: number;
  configureNext(): object;
}

const GUIDE = readFileSync(join(ROOT, 'packages/storage/docs/browser.md'), 'utf8');
const BLOCKS = [...GUIDE.matchAll(/^```js\n(.*?)^```/gms)].map((match) => match[1]!);
const OWN_WORKER = BLOCKS.find((block) => block.includes('onmessage'))!;

/** Each tab counts its visit in both engines. */
const VISIT = `
import { connectBtree } from '@ds/storage-btree/tabs';
import { connectLsm } from '@ds/storage-lsm/tabs';
export async function visit() {
  const counts = [];
  for (const db of [await connectBtree('b'), await connectLsm('l', { encoding: 'msgpack' })]) {
    await db.put(crypto.randomUUID(), { visited: true });
    counts.push((await db.keys()).length);
  }
  document.body.dataset.visits = counts.join();
}`;
const MAIN = "import { visit } from './visit.js';\nvisit();";
const WITH_OWN_WORKER = `
import { visit } from './visit.js';
const worker = new Worker(new URL('./worker.js', import.meta.url), { type: 'module' });
worker.postMessage({ key: 'greeting', value: 'hello' });
worker.onmessage = ({ data }) => data === 'hello' && visit();
// The first tab keeps that store.
if (location.search === '?2') visit();`;
const page = (script: string): string =>
  `<!doctype html><body><script type="module" src="${script}"></script>`;

async function expectTwoTabs(
  context: TestContext,
  port: number,
  output: () => string,
): Promise<void> {
  const browser = await openBrowser();
  if (browser === undefined) return unavailable(context, 'Chromium is not installed');
  context.onTestFinished(() => browser.close());
  const url = `http://127.0.0.1:${port}/`;
  await vi.waitFor(() => fetch(url), { timeout: TIMEOUT_MS, interval: 250 });
  const profile = await browser.newContext();
  for (const count of [1, 2]) {
    const tab = await profile.newPage();
    const failed = new Promise<never>((_, reject) => tab.on('pageerror', reject));
    await tab.goto(`${url}?${count}`, { timeout: TIMEOUT_MS });
    const visits = tab
      .locator('[data-visits]')
      .getAttribute('data-visits', { timeout: TIMEOUT_MS });
    expect(await Promise.race([visits, failed]), output()).toBe(`${count},${count}`);
  }
}

/** Declares the tests. `setting` returns the project of the running test. */
export function testTabStores(setting: () => Setting): void {
  const vite = tool('vite/bin/vite.js');
  const next = tool('next/dist/bin/next');

  it.for(["Vite's dev server", 'a build of Vite', 'a bundle of esbuild'])(
    'two tabs share a store in %s',
    async (kind, context) => {
      const { project, httpPort } = setting();
      write(project, 'visit.js', VISIT);
      write(project, 'worker.js', OWN_WORKER);
      write(project, 'main.js', kind.endsWith('Vite') ? WITH_OWN_WORKER : MAIN);
      write(project, 'index.html', page('/main.js'));
      if (kind.endsWith('Vite')) await node(project, vite, 'build');
      if (kind.endsWith('esbuild')) {
        const options = { entryPoints: ['main.js'], bundle: true, minify: true, outdir: 'dist' };
        const build = `require('esbuild').buildSync(${JSON.stringify(options)});`;
        await node(project, write(project, 'build.cjs', build));
        write(project, 'dist/index.html', page('/main.js'));
      }
      const command = kind.includes('dev') ? 'dev' : 'preview';
      const address = ['--host', '127.0.0.1', '--port', `${httpPort}`];
      await expectTwoTabs(context, httpPort, start(project, [vite, command, ...address]));
    },
  );

  it.for(IS_EXTENDED ? ['dev', 'start'] : ['dev'])(
    'two tabs share a store under next %s',
    async (command, context) => {
      const { project, httpPort, configureNext } = setting();
      write(project, 'visit.js', VISIT);
      const layout = 'export default ({ children }) => <html><body>{children}</body></html>;';
      write(project, 'app/layout.js', layout);
      const component = `'use client';
import { useEffect } from 'react';
import { visit } from '../visit.js';
let visited;
export default function Page() {
  useEffect(() => void (visited ??= visit()), []);
  return <p>Notes</p>;
}`;
      write(project, 'app/page.js', component);
      const variables = configureNext();
      if (command === 'start') {
        const env = { ...variables, NODE_PATH: '', NEXT_TELEMETRY_DISABLED: '1' };
        const options = { cwd: project, env, timeoutMs: TIMEOUT_MS };
        const built = await capture(process.execPath, [next, 'build'], options);
        expect(built.code, built.output).toBe(0);
      }
      const args = [next, command, '-H', '127.0.0.1', '-p', `${httpPort}`];
      await expectTwoTabs(context, httpPort, start(project, args, variables));
    },
  );
}
