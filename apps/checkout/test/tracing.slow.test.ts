/** Traces of real processes, exported by the OpenTelemetry SDK to a private collector. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BuiltDemo, type RunningDemo } from '@ds/demo/built';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { PROGRAMS } from '../programs.ts';
import { NAMES } from '../src/demo/shop.ts';
import { ask } from '../src/http.ts';
import { listen, type Span, startCollector } from './collector.ts';

const PATIENT = { timeout: 180_000 };
const root = fileURLToPath(new URL('..', import.meta.url));
const work = mkdtempSync(join(tmpdir(), 'ds-checkout-trace-'));
let built: BuiltDemo;

beforeAll(async () => {
  built = await BuiltDemo.build({ root, programs: PROGRAMS });
});
afterAll(() => {
  built?.remove();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});

async function start(
  program: string,
  name: string,
  ...args: string[]
): Promise<{ child: ChildProcess; url: string }> {
  const file = join(built.directory, `${program}.js`);
  const child = fork(file, ['0', join(work, name), ...args], { execArgv: [] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [port] = await once(child, 'message');
  return { child, url: `http://127.0.0.1:${port}` };
}

function runDemo(...args: string[]): RunningDemo {
  const demo = built.run(['--headless', ...args]);
  onTestFinished(async () => void (await demo.close()));
  return demo;
}

/** One indented line per span. A span whose parent is missing is not indented. */
function treeOf(spans: readonly Span[], parent?: Span, indent = ''): string[] {
  return spans
    .filter((span) => spans.find(({ spanId }) => spanId === span.parentSpanId) === parent)
    .sort((a, b) => Number(BigInt(a.startTimeUnixNano) - BigInt(b.startTimeUnixNano)))
    .flatMap((span) => {
      const { 'service.name': service, 'error.type': error } = span.attributes;
      const line = `${indent}${span.name} [${service}]${error ? ` ${error}` : ''}`;
      return [line, ...treeOf(spans, span, `${indent}  `)];
    });
}

it('an order is one trace through a retry, a killed coordinator and compensation', async () => {
  const { url: otlp, spans, bodies } = await startCollector();
  const order = {
    id: 'order-of-ada',
    customer: 'Ada Lovelace',
    item: 'marmalade',
    quantity: 1,
    cents: 640,
    day: '2030-01-31',
  };
  const [orders, goods, money] = await Promise.all([
    start('orders', 'orders', '0', otlp),
    start('ledger', 'goods', '0', JSON.stringify({ [order.item]: 5 }), otlp),
    start('ledger', 'money', '0', JSON.stringify({ [order.customer]: 100 }), otlp),
  ]);
  // The first charge fails and the second hangs. The ledger refuses the others for lack of funds.
  let charges = 0;
  const proxy = await listen((request, response) => {
    const { method, headers, url } = request;
    charges += 1;
    if (charges === 1) response.writeHead(503).end();
    if (charges <= 2) return;
    const forward = httpRequest(money.url + url, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
    });
    request.pipe(forward);
  });
  const addresses = JSON.stringify({ orders: orders.url, goods: goods.url, money: proxy });
  const token = 'the-operator-token';
  const coordinate = () => start('coordinator', 'coordinator', token, addresses, '5', otlp);
  const named = (name: string): Span[] => spans.filter((span) => span.name === name);

  const first = await coordinate();
  const traceId = 'ab'.repeat(16);
  const headers = { traceparent: `00-${traceId}-${'cd'.repeat(8)}-01` };
  await fetch(`${first.url}/start`, { method: 'POST', headers, body: JSON.stringify(order) });
  await expect.poll(() => [charges, named('run charge').length], PATIENT).toEqual([2, 1]);
  first.child.kill('SIGKILL');
  await once(first.child, 'exit');
  const second = await coordinate();
  await expect
    .poll(() => ask(`${second.url}/progress`, { ids: [order.id] }), PATIENT)
    .toMatchObject([{ ending: 'compensated' }]);
  // A process exports its remaining spans before it exits.
  for (const { child } of [second, orders, goods, money]) {
    child.disconnect();
    await once(child, 'exit');
  }

  expect(new Set(spans.map((span) => span.traceId))).toEqual(new Set([traceId]));
  expect(`\n${treeOf(spans).join('\n')}`).toBe(`
POST /start [coordinator]
  start checkout [coordinator]
    run order [coordinator]
      POST /place [coordinator]
        POST /place [orders]
          command order [orders]
    run goods [coordinator]
      POST /move [coordinator]
        POST /move [goods]
    run money#start [coordinator]
      start payment [coordinator]
        run charge [coordinator] ServiceError
          POST /move [coordinator] ServiceError
        run charge [coordinator] REFUSED
          POST /move [coordinator] REFUSED
            POST /move [money]
        run charge [coordinator] REFUSED
          POST /move [coordinator] REFUSED
            POST /move [money]
        run charge [coordinator] REFUSED
          POST /move [coordinator] REFUSED
            POST /move [money]
        compensate charge [coordinator]
          POST /back [coordinator]
            POST /back [money]
    compensate goods [coordinator]
      POST /back [coordinator]
        POST /back [goods]
    compensate order [coordinator]
      POST /cancel [coordinator]
        POST /cancel [orders]
          command order [orders]`);
  const [before, after] = named('run charge').map(({ attributes }) => attributes);
  expect(Number(after!['ds.attempt'])).toBeGreaterThan(Number(before!['ds.attempt']));
  expect(after!['service.instance.id']).not.toBe(before!['service.instance.id']);
  const exported = bodies.join();
  expect(exported).toContain('ds.saga.step.duration');
  for (const secret of [order.id, order.customer, order.item, order.day, token]) {
    expect(exported).not.toContain(secret);
  }
});

it('exports from every process with --otlp', async () => {
  const { url, spans } = await startCollector();
  // With the default attempts, an early kill can keep every order from reaching the last service.
  const demo = runDemo('--orders', '40', '--attempts', '20', '--otlp', url);
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('balance')]);
  const traces = spans.filter(({ name }) => name === 'order').map(({ traceId }) => traceId);
  expect(new Set(traces).size).toBe(40);
  expect(spans.filter(({ traceId }) => !traces.includes(traceId))).toEqual([]);
  const services = new Set(spans.map(({ attributes }) => attributes['service.name']));
  expect(services).toEqual(new Set(['customers', ...NAMES]));
});

it('finishes its orders and warns if the collector rejects every export', async () => {
  const url = await listen((_, response) => response.writeHead(400).end());
  const demo = runDemo('--orders', '2', '--otlp', url);
  expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('check --otlp')]);
});

it('exits with 2 if --otlp is not an HTTP URL', async () => {
  const demo = runDemo('--otlp', 'collector');
  expect([await demo.exited, demo.output]).toEqual([2, expect.stringContaining("got 'collector'")]);
});

it('does not load the SDK without --otlp', async () => {
  const files = readdirSync(built.directory)
    .filter((name) => name.endsWith('.js'))
    .map((name) => join(built.directory, name))
    .filter((file) => readFileSync(file, 'utf8').includes('@opentelemetry/sdk-'));
  expect(files).not.toEqual([]);
  for (const file of files) {
    renameSync(file, `${file}.hidden`);
    onTestFinished(() => renameSync(`${file}.hidden`, file));
  }
  expect(await runDemo('--orders', '2').exited).toBe(0);
});
