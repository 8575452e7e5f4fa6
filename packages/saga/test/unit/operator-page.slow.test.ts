/** The operator page, API and command line, against a worker with a parked saga. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { build } from 'esbuild';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../../scripts/build/program.ts';
// @boundaries-ignore how tests start Chromium is decided once, at the root
import { CHROMIUM_ARGS } from '../../../../scripts/testing/chromium.ts';
import { countSagaRequests, sagaCounter } from '../../src/api/operators/counter.ts';
import { NonRetryableError, openSagas, type Sagas, saga } from '../../src/index.ts';
import * as operators from '../../src/operators.ts';
import { sharedJournal } from './shared-journal.ts';

const CANDIDATES = [process.env.CHROMIUM_PATH, '/usr/bin/chromium', '/usr/bin/chromium-browser'];
const executablePath = CANDIDATES.find((path) => path !== undefined && existsSync(path));
if (executablePath === undefined && process.env.CI === 'true') {
  throw new Error(
    'The page for operators is tested in Chromium: install it, or set CHROMIUM_PATH.',
  );
}

const { operatorFetch, operatorPage } = operators;
const token = 'a secret of some length';
const undone: string[] = [];
const order = saga('order')
  .step('stock', { run: () => 'shelf 4', compensate: () => undone.push('stock') })
  .pivot('payment', {
    run: () => {
      throw new Error('the bank did not answer');
    },
    retry: { attempts: 1 },
  })
  .step('parcel', { run: () => 'sent' });
const subscription = saga('subscription', async (ctx) => {
  await ctx.pivot('charge', { run: () => {} });
  await ctx.receive('renewed');
});

const upload = saga(
  'upload',
  { concurrency: { limit: 1, per: 'tenant' } },
  async (ctx, _: { tenant: string }) => {
    await ctx.pivot('copy', { run: () => 'copied' });
    throw new Error('the archive is damaged');
  },
);
const LONG_TEXT = 'x'.repeat(400);
const payment = saga('payment').step('charge', {
  run: () => ({ receipt: LONG_TEXT }),
  compensate: () => {},
});
/** Has a child, and parks because a compensation fails. */
const trip = saga('trip', async (ctx) => {
  const refuse = (message: string) => (): never => {
    throw new NonRetryableError(message);
  };
  await ctx.child('money', payment, undefined, { compensate: null });
  await ctx.step('hotel', { run: () => {}, compensate: refuse('the hotel keeps the room') });
  await ctx.step('flight', { run: refuse('sold out') });
});
/** Reports its progress, and runs until it is cancelled. */
const video = saga('video').step('transcode', {
  run: async ({ progress, signal }) => {
    await progress({ percent: 40 });
    await new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
  },
  compensate: () => {},
});
let sagas: Sagas;

/** Starts two uploads of a tenant, of which the first parks. */
async function block(tenant: string): Promise<void> {
  for (const n of [1, 2]) await sagas.start(upload, `${tenant}-${n}`, { tenant });
  await expect(sagas.result(`${tenant}-1`)).rejects.toMatchObject({ code: 'SAGA_PARKED' });
}
let server: Server;
let url: string;

const park = async (id: string): Promise<void> => {
  const run = await sagas.start(order, id);
  await run.result().catch(() => {});
};

beforeAll(async () => {
  sagas = await openSagas({
    store: new MemoryStore(),
    sagas: [order, subscription, upload, payment, trip, video],
  });
  server = createServer(operatorPage({ sagas, token })).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.on('listening', resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
});

afterAll(async () => {
  server.closeAllConnections();
  server.close();
  await sagas.close();
});

const post = (body: string, secret = token): Promise<Response> =>
  fetch(url, { method: 'POST', body, headers: { authorization: `Bearer ${secret}` } });

const options = { sagas: { describe: () => {}, list: () => {} }, token };
const journal = await openJournal({ store: new MemoryStore() });
afterAll(() => journal.close());
const operatorsAndInternals = { ...operators, sagaCounter, countSagaRequests };
sweepValidation(operatorsAndInternals, {
  operatorPage: { args: () => [options], anyKey: ['0.sagas'] },
  sagaCounter: { args: () => [{ read: () => {}, retain: () => {} }], anyKey: ['0'] },
  countSagaRequests: { args: () => [journal, 0] },
  operatorFetch: { args: () => [options], anyKey: ['0.sagas'] },
});

describe('the operator API', () => {
  it('requires the token, and explains invalid calls', async () => {
    const wrong = [`${token}!`, token.slice(1), ''];
    for (const secret of wrong) expect((await post('{"do":"list"}', secret)).status).toBe(401);
    const calls: [string, number, RegExp][] = [
      ['no JSON', 400, /JSON/],
      ['null', 400, /do must be one of list/],
      ['{"do":"constructor"}', 400, /do must be one of list/],
      ['{"do":"list"}', 400, /state/],
      ['{"do":"show","id":"nobody"}', 404, /there is no saga 'nobody'/],
      [`{"do":"${'x'.repeat(2 ** 20)}"}`, 413, /at most/],
    ];
    for (const [call, status, words] of calls) {
      const response = await post(call);
      expect([response.status, ((await response.json()) as { error: string }).error]).toEqual([
        status,
        expect.stringMatching(words),
      ]);
    }
    expect((await fetch(url, { method: 'PUT' })).status).toBe(405);
  });

  it.each([
    ['JSON', JSON.parse],
    ['text', String],
    ['bytes', Buffer.from],
  ])('works behind a parser that has read the body as %s', async (_, parse) => {
    const body = parse('{"do":"list","state":"asleep"}');
    const headers = { authorization: `Bearer ${token}` };
    const request = Object.assign(Readable.from([]), { method: 'POST', headers, body });
    const answer = await new Promise((end) =>
      operatorPage({ sagas, token })(request, { writeHead() {}, end }),
    );
    expect(answer).toBe('{"result":[]}');
  });

  it('applies operator actions', async () => {
    await park('order-1');
    const skip = { do: 'skip', id: 'order-1', step: 'payment', result: 'by cheque' };
    expect(await (await post(JSON.stringify(skip))).json()).toEqual({ result: null });
    expect(await sagas.result('order-1')).toMatchObject({ payment: 'by cheque', parcel: 'sent' });
    const late = await post('{"do":"cancel","id":"order-1"}');
    expect([late.status, await late.json()]).toMatchObject([409, { code: 'SAGA_NOT_POSSIBLE' }]);
  });

  it('works without node:http, too', async () => {
    const answer = operatorFetch({ sagas, token });
    const headers = { authorization: `Bearer ${token}` };
    const body = '{"do":"list","state":"asleep"}';
    const response = await answer(new Request('http://a/', { method: 'POST', headers, body }));
    expect(await response.json()).toEqual({ result: [] });
    const page = await answer(new Request('http://a/'));
    expect([page.status, page.headers.get('content-type')]).toEqual([
      200,
      'text/html; charset=utf-8',
    ]);
  });

  it('rejects a short token', () => {
    expect(() => operatorPage({ sagas, token: 'secret' })).toThrow(/at least 16 ASCII characters/);
  });

  it('rejects a token that is invalid in a header, such as one with a newline', () => {
    for (const wrong of [`${token}\n`, ` ${token}`, `${token} \u20ac`]) {
      expect(() => operatorPage({ sagas, token: wrong })).toThrow(
        /without surrounding spaces or line breaks/,
      );
    }
  });
});

describe('the command line', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ds-saga-'));
  beforeAll(() =>
    build(program({ bin: new URL('../../src/bin.ts', import.meta.url).pathname }, folder)),
  );
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const run = async (...args: string[]): Promise<string> => {
    const env = { ...process.env, DS_SAGA_URL: url, DS_SAGA_TOKEN: token };
    const all = [join(folder, 'bin.mjs'), ...args];
    return (await promisify(execFile)(process.execPath, all, { env })).stdout;
  };

  it('lists, shows and resolves parked sagas', async () => {
    await park('order-2');
    expect(await run('list')).toMatch(/order-2/);
    expect(await run('show', 'order-2')).toMatch(/parked +payment\nparked: payment: the bank/);
    expect(await run('history', 'order-2')).toMatch(/^\{"type":"started".*\n.*"type":"ended"/);
    expect(await run('compensate', 'order-2', 'no such order')).toBe('done\n');
    await sagas.result('order-2').catch(() => {});
    expect(await run('show', 'order-2')).toMatch(/compensated.*\ncause: no such order/);
    await expect(run('retry', 'order-2')).rejects.toThrow(/order-2/);
    await expect(run('retry')).rejects.toThrow(/usage/);
  });

  it('finds sagas by prefix and name, and shows priority and progress', async () => {
    await sagas.start(video, 'globex/clip', undefined, { priorityMs: 60_000 });
    await park('globex/order');
    for await (const { stepProgress } of sagas.watch('globex/clip')) if (stepProgress) break;

    expect(await run('find', '--prefix', 'globex/', '--saga', 'video')).toMatch(
      /^.* ready +globex\/clip {2}\(video, priority 60000 ms\)\n$/,
    );
    expect(await run('show', 'globex/clip')).toMatch(
      /priority: 60000 ms\n.* transcode: \{"percent":40\}/,
    );
    await sagas.cancel('globex/clip');
    await sagas.abandon('globex/order');
  });

  it('shows which saga holds the place that another waits for', async () => {
    await block('acme');
    const shown = 'waits for a place for the key "acme", behind 1\n  held by acme-1 (parked)';
    expect(await run('show', 'acme-2')).toContain(shown);
    await run('cancel', 'acme-2');
    await run('give-up', 'acme-1');
  });
});

describe.skipIf(executablePath === undefined)('the page', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: executablePath!, args: CHROMIUM_ARGS });
  });
  afterAll(() => browser.close());

  const errors: string[] = [];
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
    expect(errors.splice(0)).toEqual([]);
  });

  const PATIENTLY = { timeout: 30_000 };
  const visit = async (query: string, width = 1_100): Promise<Page> => {
    const page = await browser.newPage({
      viewport: { width, height: 700 },
      timezoneId: 'Asia/Tokyo',
      locale: 'en-GB',
    });
    page.on('pageerror', ({ message }) => errors.push(message));
    await page.goto(`${url}?${query}#${token}`);
    return page;
  };
  const rowsOf = (page: Page): Promise<string[]> =>
    page.locator('#sagas :is(b, .badge)').allTextContents();
  const buttonsOf = (page: Page): Promise<string[]> =>
    page.locator('#problems button, #actions button').allTextContents();

  it('shows a child that cannot run as compensated only once it has ended', async () => {
    const { join, pass, until } = await sharedJournal();
    const charge = saga('charge', async (ctx) => {
      await ctx.step('hold', { run() {}, compensate() {} });
      await ctx.receive('confirmed');
    });
    const purchase = saga('purchase', (ctx) => ctx.child('money', charge, undefined));
    const payments = await join([charge]);
    const shop = await join([purchase]);
    await until(shop.start(purchase, 'p'));
    await pass(1);
    await until(payments.close());
    await until(shop.cancel('p'));
    await pass(1);

    const shown = createServer(operatorPage({ sagas: shop, token })).listen(0, '127.0.0.1');
    onTestFinished(() => {
      shown.close().closeAllConnections();
    });
    await once(shown, 'listening');
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${(shown.address() as AddressInfo).port}/?id=p#${token}`);
    await page.locator('#events').getByText('Compensation was ordered').waitFor();
    expect(await page.locator('#events').innerText()).not.toContain('compensated');
    expect(await page.locator('#lanes [data-tone=undone]').count()).toBe(0);
    expect(await page.locator('#state').innerText()).toMatch(/^waiting.*is being compensated/s);
    await page.locator('#events').getByText('money asked its child saga to stop').waitFor();

    await join([charge]);
    await pass(1);
    await page.locator('#events').getByText('money is compensated').waitFor();
    await page.locator('#events').getByText('The saga ended: compensated').waitFor();
  });

  it('shows a parked saga, and compensates it', async () => {
    await park('order-3 <img src=x onerror=alert(1)>');
    const page = await browser.newPage({ viewport: { width: 1_000, height: 600 } });
    const complaints: string[] = [];
    page.on('pageerror', (error) => complaints.push(error.message));
    // A link with a truncated token.
    await page.goto(`${url}#%E0%A4`);
    await page.locator('#token').fill(token);
    expect(await page.locator(':is(input, button):visible').count()).toBe(2);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('button', { name: 'ready 0' }).waitFor();
    await page.getByRole('button', { name: /order-3/ }).click();
    await page.locator('.problem').getByText('the bank did not answer').waitFor();
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });
    const undo = page.getByRole('button', { name: 'Compensate' });
    await undo.focus();
    // The page polls every two seconds, and then asks only for new events.
    for (const call of ['"history"', '"actions"']) {
      const answer = await page.waitForResponse((each) => {
        return each.request().postData()?.includes(call) === true;
      });
      if (call === '"history"') expect(await answer.json()).toEqual({ result: [] });
    }
    await page.waitForRequest((each) => each.postData()?.includes('"list"') === true);
    expect(await undo.evaluate((button) => button.matches(':focus'))).toBe(true);
    page.on('dialog', (dialog) => void dialog.accept('the customer left'));
    await undo.click();
    await page.locator('#state').getByText('compensated').waitFor();
    expect(complaints).toEqual([]);
    expect(undone.at(-1)).toBe('stock');
  });

  it('lists the name, age and reason of each saga, and reads them only once', async () => {
    await park('order-4');
    const page = await browser.newPage({ viewport: { width: 375, height: 600 } });
    const calls: string[] = [];
    page.on('request', (request) => calls.push(request.postData() ?? ''));
    await page.goto(`${url}#${token}`);
    const row = page.getByRole('button', { name: /order-4/ });
    await row.getByText('payment: the bank did not answer').waitFor();
    expect(await row.locator('.summary').textContent()).toMatch(/^order, began .* ago$/);
    for (let refresh = 0; refresh < 2; refresh++) {
      await page.waitForRequest((each) => each.postData()?.includes('"list"') === true);
    }
    expect(calls.filter((call) => call.includes('order-4'))).toHaveLength(1);
    await page.close();
  });

  it('abandons a function that waits after its pivot', async () => {
    await sagas.start(subscription, 'monthly');
    const page = await visit('');
    await page.getByRole('button', { name: 'waiting 1' }).click();
    await page.getByRole('button', { name: 'monthly' }).click();
    const abandon = page.getByRole('button', { name: 'Give up' });
    await abandon.waitFor();
    expect(await buttonsOf(page)).toEqual(['Give up (abandon)']);
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });
    page.on('dialog', (dialog) => void dialog.accept('the customer left'));
    await abandon.click();
    await page.locator('#state').getByText('abandoned').waitFor();
    expect(await sagas.describe('monthly')).toMatchObject({
      cause: { message: 'the customer left' },
    });
  });

  it('leads from a waiting saga to the parked one that holds its place', async () => {
    await block('<b>globex');
    const page = await browser.newPage({ viewport: { width: 1_000, height: 600 } });
    await page.goto(`${url}#${token}`);
    await page.getByRole('button', { name: 'waiting 1' }).click();
    await page.getByRole('button', { name: '<b>globex-2' }).click();
    await page.getByText('key <b>globex, behind 1').waitFor();
    expect(await page.locator('#lanes').textContent()).not.toContain('#place');
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });
    await page.getByRole('button', { name: '<b>globex-1 (parked)' }).click();
    await expect.poll(() => page.locator('.problem').textContent()).toContain('archive is damaged');
  });

  it('keeps a refusal until it is dismissed, and words it for an operator', async () => {
    await park('raced');
    const page = await visit('id=raced');
    // Another operator is faster, while this one is asked for a reason.
    page.on('dialog', async (dialog) => {
      await sagas.abandon('raced');
      await dialog.accept('');
    });
    await page.getByRole('button', { name: 'Compensate' }).click();
    await page.locator('#state').getByText('abandoned').waitFor();
    await page.waitForResponse((each) => each.request().postData()?.includes('"actions"') === true);
    expect(await page.locator('#refusal p:visible').textContent()).toBe(
      '“Compensate” on raced was refused: the saga has ended meanwhile, as abandoned.',
    );
    expect(await buttonsOf(page)).toEqual([]);
    await page.getByRole('button', { name: 'Dismiss' }).click();
    expect(await page.locator('#refusal').isVisible()).toBe(false);
  });

  it('puts an exact id first, tells endings apart, and keeps its view over a reload', async () => {
    for (const id of ['end-10', 'end-11', 'end-12', 'end-1']) await park(id);
    await sagas.compensate('end-11');
    await sagas.abandon('end-12');
    await sagas.skip('end-1', 'payment');
    await Promise.allSettled([sagas.result('end-11'), sagas.result('end-1')]);
    const page = await visit('');
    await page.getByLabel('Search ids').fill('end-1');
    const first = ['end-1', 'completed', 'end-10', 'parked'];
    await expect
      .poll(() => rowsOf(page), PATIENTLY)
      .toEqual(expect.arrayContaining(['compensated', 'abandoned']));
    expect((await rowsOf(page)).slice(0, 4)).toEqual(first);

    await page.getByRole('button', { name: 'end-11' }).click();
    await page.reload();
    await page.getByRole('heading', { name: 'end-11' }).waitFor();
    expect(await page.getByLabel('Search ids').inputValue()).toBe('end-1');
    await expect.poll(() => rowsOf(page), PATIENTLY).toHaveLength(8);
  });

  it('shows priority and progress, and filters by name, prefix and tenant', async () => {
    await sagas.start(video, 'acme/film', undefined, { priorityMs: 600_000, tenant: 'Acme Ltd' });
    await sagas.start(video, 'other/film');
    await park('acme/order');
    const page = await visit('state=all');
    await page.getByLabel('Filter by tenant').fill('Acme Ltd');
    await expect.poll(() => rowsOf(page), PATIENTLY).toEqual(['acme/film', 'ready']);
    await page.getByLabel('Filter by tenant').fill('');
    await page.getByLabel('Filter by id prefix').fill('acme/');
    await expect
      .poll(() => rowsOf(page), PATIENTLY)
      .toEqual(['acme/film', 'ready', 'acme/order', 'parked']);
    await page.getByLabel('Filter by saga name').fill('video');
    await expect.poll(() => rowsOf(page), PATIENTLY).toEqual(['acme/film', 'ready']);
    await page.getByRole('button', { name: /acme\/film/ }).click();
    for (const part of ['#sagas', '#facts']) {
      await page.locator(part).getByText('ahead by 10 min').waitFor();
      await page.locator(part).getByText('transcode: {"percent":40}').waitFor();
    }
    await page.locator('#facts').getByText('Acme Ltd').waitFor();
    expect(await buttonsOf(page)).toEqual(['Cancel']);
    for (const id of ['acme/film', 'other/film']) await sagas.cancel(id);
  });

  it('tells a history in sentences and local times, and on a phone after one tap', async () => {
    await (await sagas.start(trip, 'rome')).result().catch(() => {});
    const page = await visit('search=rome', 360);
    await page.locator('#sagas button').first().click();
    await page.getByText('Compensating hotel failed: the hotel keeps the room').waitFor();
    expect((await page.locator('#title').boundingBox())!.y).toBeLessThan(200);
    expect(await buttonsOf(page)).toEqual(['Mark as done', 'Retry', 'Give up (abandon)']);

    for (const summary of await page.locator('summary').all()) await summary.click();
    const text = await page.locator('#one').textContent();
    expect(text).toContain(LONG_TEXT);
    expect(text).not.toMatch(/money#start|recordedAt/);
    const overflows = (all: Element[]) => all.filter((each) => each.scrollWidth > each.clientWidth);
    expect(await page.locator('html, pre').evaluateAll(overflows)).toEqual([]);
    const [{ recordedAt }] = await Readable.from(sagas.history('rome')).toArray();
    const inTokyo = new Date(recordedAt).toLocaleString('en-GB', { timeZone: 'Asia/Tokyo' });
    expect(await page.locator('#events time').first().getAttribute('title')).toBe(inTokyo);

    const coloursOf = (selector: string): Promise<string[]> =>
      page
        .locator(selector)
        .evaluateAll((all) => all.map((each) => getComputedStyle(each).backgroundColor));
    expect(new Set(await coloursOf('#legend .dot')).size).toBe(6);
    expect(await coloursOf('.bar[title^="Compensating hotel failed"]')).toEqual(
      await coloursOf('#legend li:has-text("failed compensation") .dot'),
    );
    await page.goBack();
    await page.locator('#sagas button').first().waitFor();
  });

  it('says that its server is down, also behind a proxy, and recovers', async () => {
    const page = await visit('');
    const problem = page.locator('#problem');
    await page.route('**/*', (route) => route.fulfill({ status: 502, body: '<h1>Bad Gateway' }));
    await page.getByRole('button', { name: 'Next' }).waitFor();
    await problem.getByText(`The server at ${new URL(url).host} is down`).waitFor();
    await page.unroute('**/*');
    await expect.poll(() => problem.textContent(), PATIENTLY).toBe('');
  });

  it('completes a sign-in that meets a restart of the server', async () => {
    const page = await browser.newPage();
    await page.goto(url);
    await page.getByLabel('Token').fill(token);
    await page.route('**/*', (route) => route.abort());
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.locator('#problem').getByText('keeps trying').waitFor();
    await page.unroute('**/*');
    await page.getByRole('button', { name: /^parked \d/ }).waitFor();
  });

  it('shows no former rows during a search, and no former refusal after a success', async () => {
    await park('mended');
    const page = await visit('id=mended');
    const answers = ['no JSON', '1'];
    page.on('dialog', (dialog) => void dialog.accept(answers.shift()));
    await page.getByRole('button', { name: 'Mark as done' }).click();
    await page.locator('#refusal').waitFor();
    await page.getByRole('button', { name: 'Mark as done' }).click();
    await page.locator('#state').getByText('completed').waitFor();
    expect(await page.locator('#refusal').isVisible()).toBe(false);

    await page.locator('#sagas b').first().waitFor();
    await page.route('**/*', () => {});
    await page.getByLabel('Filter by id prefix').fill('men');
    await page.getByText('Searching…').waitFor();
    expect(await rowsOf(page)).toEqual([]);
  });

  it("keeps the keyboard's focus over a refresh, and its page over a reload", async () => {
    await Promise.all(Array.from({ length: 30 }, (_, i) => park(`kept-${110 + i}`)));
    const page = await visit('prefix=kept-');
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByText('Page 2').waitFor();
    const ids = await page.locator('#sagas b').allTextContents();
    await page.reload();
    await page.getByText('Page 2').waitFor();
    expect(await page.locator('#sagas b').allTextContents()).toEqual(ids);

    await page.getByRole('button', { name: ids[0]! }).focus();
    await sagas.abandon(ids[1]!);
    await page.getByRole('button', { name: ids[1]! }).waitFor({ state: 'detached' });
    expect(await page.locator(':focus b').allTextContents()).toEqual([ids[0]]);
  });

  it('says that no saga matches a filter that no saga could match', async () => {
    const page = await visit('');
    for (const [label, text] of [
      ['Filter by saga name', 'a b/é'],
      ['Filter by id prefix', 'x'.repeat(2_000)],
    ] as const) {
      await page.getByLabel(label).fill(text);
      await page.getByText('No saga matches').waitFor();
      expect(await page.locator('#problem').textContent()).toBe('');
      await page.getByLabel(label).clear();
    }
  });

  it('stops saying that it searches when the search has failed', async () => {
    const page = await visit('');
    await page.getByRole('button', { name: /^parked \d/ }).waitFor();
    await page.route('**/*', (route) => route.fulfill({ status: 500, json: { error: 'no disk' } }));
    await page.getByLabel('Search ids').fill('any');
    await page.getByText('no disk').waitFor();
    expect(await page.getByText('Searching…').isVisible()).toBe(false);
  });

  it('offers no next page after a last page that is full', async () => {
    const ids = ['full', ...Array.from({ length: 49 }, (_, i) => `full-${10 + i}`)];
    await Promise.all(ids.map(park));
    // It follows the hits in the index, and has another name.
    await (await sagas.start(trip, 'fullest')).result().catch(() => {});
    await sagas.abandon('fullest');
    await park('FULL-99');
    const page = await visit('');
    const next = page.getByRole('button', { name: 'Next' });
    const shownOn = async (title: string): Promise<string[]> => {
      await page.getByText(title).waitFor();
      return page.locator('#sagas b').allTextContents();
    };
    for (const [query, hits] of [
      ['search=full-', [...ids.slice(1), 'FULL-99']],
      ['state=all&prefix=full&saga=order', ids],
    ] as const) {
      await page.goto(`${url}?${query}`);
      const first = await shownOn('Page 1');
      await next.click();
      expect([...first, ...(await shownOn('Page 2'))].sort(), query).toEqual(hits.toSorted());
      expect(await next.isDisabled(), query).toBe(true);
    }
  });

  it('lets the operator type over a wrong token', async () => {
    const page = await browser.newPage();
    await page.goto(url);
    await page.getByLabel('Token').fill('a wrong one');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('wrong token').waitFor();
    await page.keyboard.type(`${token}\n`);
    await page.getByRole('button', { name: /^parked \d/ }).waitFor();
  });

  it('signs in when a token is added to the address of an open page', async () => {
    const page = await browser.newPage();
    await page.goto(url);
    await page.getByText('Enter the token').waitFor();
    await page.goto(`${url}#${token}`);
    await page.getByRole('button', { name: /^parked \d/ }).waitFor();
    expect(page.url()).toBe(url);
  });

  it('says once in the history that an operator gave a saga up without a reason', async () => {
    await park('unexplained');
    await sagas.abandon('unexplained');
    const page = await visit('id=unexplained');
    const sentence = await page.locator('#events li', { hasText: 'gave' }).textContent();
    expect(sentence!.match(/operator/g)).toHaveLength(1);
  });

  it('counts, pages and searches, and never shows the buttons of another saga', async () => {
    await Promise.all(Array.from({ length: 60 }, (_, i) => park(`bulk-${100 + i}`)));
    const { length } = await sagas.list({ state: 'parked', limit: 1_000 });
    const page = await browser.newPage({ viewport: { width: 1_100, height: 700 } });
    await page.goto(`${url}#${token}`);
    await page.getByRole('button', { name: `parked ${length}` }).waitFor();
    const ids = () => page.locator('#sagas b').allTextContents();
    const first = await ids();
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByText('Page 2').waitFor();
    expect(new Set([...first, ...(await ids())]).size).toBe(50);

    await page.getByLabel('Search ids').fill('BULK-15');
    await expect.poll(ids, { timeout: 30_000 }).toHaveLength(10);
    await page.getByRole('button', { name: 'bulk-150' }).click();
    await page.getByText('Stack trace of payment').click();
    if (process.env.DS_SCREENSHOT) await page.screenshot({ path: process.env.DS_SCREENSHOT });

    await page.route('**/*', (route) =>
      route.request().postData()?.includes('bulk-151') ? route.abort() : route.continue(),
    );
    await page.getByRole('button', { name: 'bulk-151' }).click();
    await page.locator('#problem').getByText('is down').waitFor();
    expect(await page.getByText('Give up').isVisible()).toBe(false);
  });
});
