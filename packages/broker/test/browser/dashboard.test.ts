/** The dashboard's access rules, and its page in Chromium. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { chromium } from 'playwright-core';
import { expect, it, onTestFinished, vi } from 'vitest';
import * as exported from '../../src/dashboard.ts';
import { openBroker } from '../../src/index.ts';

const CANDIDATES = [process.env.CHROMIUM_PATH, '/usr/bin/chromium', '/usr/bin/chromium-browser'];
const executablePath = CANDIDATES.find((path) => path !== undefined && existsSync(path));
const hasNoBrowser = executablePath === undefined && process.env.CI !== 'true';

const token = 'a secret of some length';
const MARKUP = '<img src=x onerror=document.title=1>';
const PATIENT = { timeout: 60_000 };

async function serve(options: { token?: string; hosts?: string[] } = {}) {
  const journal = await openJournal({ store: new MemoryStore() });
  const [broker, other] = [await openBroker({ journal }), await openBroker({ journal })];
  const server = createServer(exported.dashboard({ broker, ...options })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(async () => {
    server.close().closeAllConnections();
    await Promise.all([broker.close(), other.close()]);
  });
  const { port } = server.address() as AddressInfo;
  const post = (
    headers: object,
    body: unknown = { call: 'overview' },
  ): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const all = { 'content-type': 'application/json', ...headers };
      request({ host: '127.0.0.1', port, method: 'POST', headers: all }, (response) =>
        resolve(response.resume().statusCode),
      )
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  return { journal, broker, other, post, url: `http://127.0.0.1:${port}` };
}

sweepValidation(exported, {
  dashboard: {
    args: async () => {
      const broker = await openBroker({ journal: await openJournal({ store: new MemoryStore() }) });
      return [{ broker, token, hosts: ['localhost'] }];
    },
  },
});

it('without a token, only direct calls from its own page on loopback are served', async () => {
  const { post, url, broker } = await serve();
  expect(await post({ origin: url })).toBe(200);
  expect(await post({ host: 'other.test' })).toBe(403);
  expect(await post({ origin: 'http://127.0.0.1:1' })).toBe(403);
  expect(await post({ origin: 'null' })).toBe(403);
  expect(await post({ 'x-forwarded-for': '192.0.2.1' })).toBe(403);
  expect(await post({ 'content-type': 'text/plain' })).toBe(415);
  const remote = { headers: { host: 'localhost' }, socket: { remoteAddress: '192.0.2.1' } };
  const status = await new Promise((writeHead) =>
    exported.dashboard({ broker })(remote as never, { writeHead, end: () => {} }),
  );
  expect(status).toBe(403);
  expect(() => exported.dashboard({ broker, hosts: ['ops.test'] })).toThrow(/require a token/);
});

it('with a token, Host and Origin are still checked', async () => {
  const { post } = await serve({ token, hosts: ['Ops.test'] });
  const authorization = `Bearer ${token}`;
  expect(await post({})).toBe(401);
  expect(await post({ authorization, host: 'ops.test:8', origin: 'https://ops.test:8' })).toBe(200);
  expect(await post({ authorization, host: 'other.test' })).toBe(403);
  expect(await post({ authorization, origin: 'https://other.test' })).toBe(403);
});

it('a request needs the token before its method is judged', async () => {
  const { url } = await serve({ token });
  const put = async (headers = {}) => (await fetch(url, { method: 'PUT', headers })).status;
  expect(await put()).toBe(401);
  expect(await put({ authorization: `Bearer ${token}` })).toBe(405);
});

it("it creates no queue, rejects invalid calls, and leaves a queue's options to the application", async () => {
  const { post, broker, other } = await serve();
  await other.queue('mail');
  for (const body of [
    null,
    { call: 'close' },
    { call: 'pause', queue: 'typo' },
    { call: 'jobs', queue: 'mail' },
  ]) {
    expect(await post({}, body)).toBe(400);
  }
  expect(await post({})).toBe(200);
  expect(await broker.queues()).toEqual(['mail']);
  expect((await broker.queue('mail', { leaseMs: 5 })).closed).toBe(false);
});

it('it retries all dead letters that match a search, across pages', async () => {
  const { post, other } = await serve();
  const queue = await other.queue('mail', { maxAttempts: 1, singleAttemptBatch: 100 });
  const ids = await queue.addMany(
    Array.from({ length: 150 }, (_, n) => ({ data: n % 2 ? 'odd' : 'even' })),
  );
  const worker = queue.work(() => Promise.reject('failed'), {
    concurrency: 100,
    onError: () => {},
  });
  await vi.waitFor(async () => expect(await queue.counts()).toMatchObject({ dead: 150 }), PATIENT);
  await worker.close();
  for (const [search, dead] of [
    ['ODD', 75],
    [ids[0], 74],
    [undefined, 0],
  ] as const) {
    expect(await post({}, { call: 'retryAll', queue: 'mail', search })).toBe(200);
    expect(await queue.counts()).toMatchObject({ dead, waiting: 150 - dead });
  }
});

it.skipIf(hasNoBrowser)(
  'the page shows jobs and lag as text, and retries and cancels',
  async () => {
    const { url, other, journal } = await serve({ token });
    const queue = await other.queue(MARKUP, { maxAttempts: 1 });
    await queue.add({ subject: MARKUP }, { key: MARKUP });
    const worker = queue.work(() => Promise.reject(new Error(MARKUP)), { onError: () => {} });
    await vi.waitFor(async () => expect(await queue.counts()).toMatchObject({ dead: 1 }), PATIENT);
    await worker.close();
    await queue.schedule(MARKUP, { cron: '30 2 * * *', timeZone: 'Europe/Berlin', data: null });
    const topic = await other.topic('clicks');
    await topic.resetGroup(MARKUP, 'earliest');
    await topic.publish([{ value: 1 }, { value: 2 }, { value: 3 }]);
    const data = { format: 1, name: MARKUP, stages: [{ id: 0, partitions: 1, topic: 'clicks' }] };
    await journal.append([{ stream: 'ds-streams-catalog', records: [{ type: 'job', data }] }]);

    const browser = await chromium.launch({ executablePath: executablePath ?? 'chromium' });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    const errors: unknown[] = [];
    page.on('pageerror', (error) => errors.push(error)).on('dialog', (dialog) => dialog.accept());
    const cells = (id: string) => page.locator(`#${id} td`).allInnerTexts();
    await page.goto(`${url}/mounted/here`);
    await page.getByLabel('Token').fill(token);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByTitle('Show dead jobs').click();
    await page.getByText('Stack', { exact: true }).click();
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });
    expect((await cells('jobs')).slice(1, 5)).toEqual([
      JSON.stringify({ subject: MARKUP }),
      '1',
      expect.stringMatching(/^added .*started .*finished /s),
      expect.stringContaining(`Error: ${MARKUP}`),
    ]);
    expect(await cells('groups')).toEqual(['clicks', MARKUP, '1', '3']);
    expect(await cells('streams')).toEqual([MARKUP, '3', '0', '0']);
    expect([await page.locator('img').count(), await page.title()]).toEqual([0, 'Broker']);

    await page.getByLabel('Search jobs').fill('no such text');
    await page.getByLabel('Search jobs').press('Enter');
    await page.getByText('No match.').waitFor();
    await page.getByLabel('Search jobs').fill('ONERROR');
    await page.getByLabel('Search jobs').press('Enter');
    await page.getByRole('button', { name: 'Retry all matching' }).click();
    await page.getByText('No match.').waitFor();
    await page.getByTitle('Show waiting jobs').filter({ hasText: '1' }).click();
    await page.getByRole('button', { name: 'Cancel' }).click();
    // A redraw between the press and the release of a button would swallow the click.
    await page.getByRole('button', { name: 'Cancel' }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByRole('button', { name: 'Resume' }).waitFor();
    await vi.waitFor(
      async () => expect(await queue.counts()).toMatchObject({ waiting: 0, dead: 0 }),
      PATIENT,
    );
    expect(errors).toEqual([]);
  },
  120_000,
);
