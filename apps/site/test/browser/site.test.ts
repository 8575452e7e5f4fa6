/** Runs `npm run docs -- --build`, and uses the result in Chromium. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how tests start Chromium is decided once, at the root
import { CHROMIUM_ARGS } from '../../../../scripts/testing/chromium.ts';
import { escapeHtml } from '../../src/html.ts';
import { serve } from '../../src/serve.ts';

const ROOT = resolve(import.meta.dirname, '../../../..');
const CHROMIUM = process.env.CHROMIUM_PATH ?? '/usr/bin/chromium';
const BUILD_TIMEOUT_MS = 900_000;
const DESKTOP = 1280;
const PHONE = 375;

function node(...args: string[]): void {
  const options = { cwd: ROOT, encoding: 'utf8', timeout: BUILD_TIMEOUT_MS } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
  expect(status, stdout + stderr).toBe(0);
}

it('the site builds without a broken link', { timeout: BUILD_TIMEOUT_MS }, () => {
  node('scripts/ds.mjs', 'docs', '--build');
});

it('the generator type-checks, now that its dependencies are installed', () => {
  node('scripts/testing/typecheck.mjs', 'apps/site/generator');
});

it.each([
  ['ratelimit/http/rateLimitFetch', '(request: HostRequest, ...rest: Rest) =>'],
  ['ratelimit/http/RequestLimit', '| ((request: Request) => Limit | PromiseLike<Limit>)'],
  ['index/index/followStore', 'map?: (entry: Entry<V, K>) => Value | undefined'],
  ['gateway/index/openGateway', 'Throws: TypeError | RangeError naming the invalid field'],
  ['crdt/index/gCounter', '{ increment('],
])('the reference of %s prints %s', (page, signature) => {
  const html = readFileSync(join(ROOT, `apps/site/dist/api/${page}.html`), 'utf8');
  expect(html.replace(/<[^>]*>/g, '')).toContain(escapeHtml(signature));
});

describe.skipIf(!existsSync(CHROMIUM))('in Chromium', () => {
  let browser: Browser;
  let site: Awaited<ReturnType<typeof serve>>;

  beforeAll(async () => {
    site = await serve(join(ROOT, 'apps/site/dist'), 0);
    browser = await chromium.launch({ executablePath: CHROMIUM, args: CHROMIUM_ARGS });
  });
  afterAll(async () => {
    await browser?.close();
    site?.server.close().closeAllConnections();
  });

  /** The test fails if the page throws, or requests anything but the site's files. */
  async function open(path: string, width = DESKTOP): Promise<Page> {
    const page = await browser.newPage({ viewport: { width, height: 800 } });
    page.setDefaultTimeout(180_000);
    const problems: string[] = [];
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('response', (response) => {
      if (response.status() >= 400) problems.push(response.url());
    });
    await page.route(
      (url) => url.origin !== new URL(site.url).origin,
      (route) => {
        problems.push(route.request().url());
        return route.abort();
      },
    );
    onTestFinished(async () => {
      await page.close();
      expect(problems).toEqual([]);
    });
    await page.goto(site.url + path);
    return page;
  }

  async function search(page: Page, query: string): Promise<void> {
    await page.keyboard.press('/');
    await page.keyboard.insertText(query);
    await page.getByRole('status').getByText(`for “${query}”`).waitFor();
  }

  it.each([
    ['hinted handoff', DESKTOP, /hinted.handoff/i],
    ['fencing token', PHONE, /fencing.token/i],
    ['openSharded', DESKTOP, /openSharded/],
  ])('search finds %s by keyboard, %i pixels wide', async (query, width, text) => {
    const page = await open('docs/concepts/time.html', width);
    await search(page, query);
    await page.keyboard.press('ArrowDown');
    const href = await page.locator('dialog a:focus').evaluate((a: HTMLAnchorElement) => a.href);
    await page.keyboard.press('Enter');
    await page.waitForURL(href);
    expect(await page.locator('article').textContent()).toMatch(text);
  });

  it('search puts the guide to the Express middleware first, and changelogs last', async () => {
    const page = await open('');
    await search(page, 'express');
    const links = page.locator('dialog ol a');
    const hrefs = await links.evaluateAll((all: HTMLAnchorElement[]) =>
      all.map(({ href }) => href),
    );
    expect(hrefs[0]).toBe(`${site.url}packages/ratelimit/docs/middleware.html#express`);
    expect(hrefs.filter((href) => href.includes('CHANGELOG'))).toEqual([]);
  });

  it.each([
    ['secondary index', 'packages/cluster/docs/indexes.html'],
    ['distributed lock', 'packages/cluster/docs/locks.html'],
  ])('search for %s shows the guide without scrolling', async (query, guide) => {
    const page = await open('');
    await search(page, query);
    const paths = await page
      .locator('dialog ol a')
      .evaluateAll((all: HTMLAnchorElement[]) => all.map(({ pathname }) => pathname.slice(1)));
    expect(paths.slice(0, 4)).toContain(guide);
  });

  it.each(['getting started', 'Getting Started', 'quick start'])(
    'search for %s finds Getting started first',
    async (query) => {
      const page = await open('');
      await search(page, query);
      const first = page.locator('dialog ol a').first();
      expect(await first.getAttribute('href')).toContain('/docs/getting-started.html');
    },
  );

  it.each([DESKTOP, PHONE])(
    'the first screen, %i wide, has the button and the lab',
    async (width) => {
      const page = await open('', width);
      const picture = page.locator('article a[href*="lab/index.html"] img');
      expect((await picture.boundingBox())!.y).toBeLessThan(700);
      await page.getByRole('link', { name: 'Get started' }).click();
      await page.waitForURL(/docs\/getting-started/);
    },
  );

  it.each([
    ['raft/index/openRaftMember', ['directory', 'transport', 'members', 'initial', 'execute']],
    ['saga/index/openSagas', ['store', 'sagas']],
    ['crdt/document/Document', ['replica', 'schema']],
  ])('the page of %s begins with an example and its required options', async (path, required) => {
    const page = await open(`api/${path}.html`, PHONE);
    const call = page.locator('.export').first();
    expect((await call.locator('.code').first().boundingBox())!.y).toBeLessThan(600);
    const names = await call.locator('.options > dl > dt b').allTextContents();
    expect(names.toSorted()).toEqual(required.toSorted());
  });

  it('the page of openRaftMember shows bootstrap in its example', () => {
    const html = readFileSync(
      join(ROOT, 'apps/site/dist/api/raft/index/openRaftMember.html'),
      'utf8',
    );
    expect(html.match(/<figure class="code">.*?<\/figure>/s)![0]).toContain('bootstrap');
  });

  it('no example is clipped on a laptop', async () => {
    const page = await open('');
    for (const path of ['', 'overview.html', 'packages/cluster/docs/indexes.html']) {
      await page.goto(site.url + path);
      const clipped = await page
        .locator('.code pre')
        .evaluateAll((all) => all.filter((pre) => pre.scrollWidth > pre.clientWidth).length);
      expect(clipped, path).toBe(0);
    }
  });

  it('the reference starts with the everyday API', async () => {
    const page = await open('api/cluster/index.html');
    expect(await page.locator('article dt').first().textContent()).toBe('openCluster');
    const names = await page.locator('article :is(h2, dt a, .names a)').allTextContents();
    const everyday = names.slice(0, names.indexOf('Extension points and advanced use'));
    const clusterTypes = ['ClusterHandle', 'MemberHandle'];
    expect(clusterTypes.filter((name) => everyday.includes(name))).toEqual(['ClusterHandle']);
  });

  it('search shows code as text, and Escape closes it', async () => {
    const page = await open('');
    await search(page, 'Promise<void>');
    expect(await page.locator('dialog ol').textContent()).toContain('<');
    expect(await page.locator('dialog span :not(mark)').count()).toBe(0);
    await page.keyboard.press('Escape');
    await page.locator('dialog').waitFor({ state: 'hidden' });
  });

  it('the first Tab offers to skip to the content', async () => {
    const page = await open('docs/tutorial/index.html');
    for (const key of ['Tab', 'Enter', 'Tab']) await page.keyboard.press(key);
    expect(await page.locator('main :focus').count()).toBe(1);
  });

  it('pages fit a phone, where the menu opens by keyboard', async () => {
    const page = await open('', PHONE);
    const paths = [
      '',
      'overview.html',
      'docs/getting-started.html',
      'api/raft/index/openRaftMember.html',
      'api/cluster/index.html',
      'api/cluster/index/openCluster.html',
      'api/storage/node.html',
      'packages/crdt/docs/internals.html',
      'docs/concepts/caching.html',
    ];
    for (const path of paths) {
      await page.goto(site.url + path);
      expect(await page.evaluate(() => document.documentElement.scrollWidth), path).toBe(PHONE);
    }
    await page.getByRole('button', { name: 'Menu' }).press('Enter');
    await page.locator('#site-menu').getByRole('link', { name: 'Glossary' }).press('Enter');
    await page.waitForURL(/glossary/);
  });

  it('a concept has a diagram, and leads to its source and to the lab', async () => {
    const page = await open('docs/concepts/consensus.html');
    expect(await page.getByRole('img', { name: /wins the vote/ }).innerHTML()).toContain('granted');
    await page.getByRole('link', { name: 'safety-rules.ts' }).click();
    await page.locator('.listing').waitFor();
    await page.goBack();
    await page.locator('article a[href$="#scenario=raft"]').click();
    await page.waitForURL(/\/lab\/index\.html#scenario=raft/);
  });

  it('a link to a moved section arrives at its new place', async () => {
    const page = await open('docs/compatibility.html#stored-formats');
    await page.waitForURL(`${site.url}docs/formats.html#stored-formats`);
  });

  it('the lab leads back to the documentation', async () => {
    const page = await open('lab/index.html#scenario=raft&at=0');
    await page.getByRole('link', { name: 'Documentation' }).press('Enter');
    await page.waitForURL(`${site.url}index.html`);
  });

  it('the reference has signatures, options and examples, and no private export', async () => {
    const page = await open('api/kv/index.html');
    await page
      .locator('article')
      .getByRole('link', { name: 'openKv', exact: true })
      .first()
      .click();
    const text = await page.locator('section:has(#openKv)').textContent();
    expect(text).toMatch(/Example.*Required options.*function openKv\(.*Promise</s);
    expect(await page.locator('article').textContent()).toContain('Default:');
    await page.goto(`${site.url}api/kv/index/Kv.html`);
    expect(await page.locator('[id="Kv.put"] + dd').textContent()).not.toBe('');
    await page.goto(`${site.url}api/kv/intents.html`);
    expect(await page.locator('h1').textContent()).toBe('@ds/kv/intents');
    expect(await page.locator('#recordKey').count()).toBe(0);
  });
});
