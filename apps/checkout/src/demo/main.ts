#!/usr/bin/env node
/**
 * `npm run demo -- checkout`. Exits with 0 if the audit passes and 1 if it fails. See `@ds/demo`
 * for the other exit codes.
 */
import { fileURLToPath } from 'node:url';
import { type DemoOptions, runDemo, type Terminal } from '@ds/demo';
import { startTelemetry } from '../tracing.ts';
import { openPage } from './page.ts';
import { type Result, Scenario } from './scenario.ts';
import { Shop } from './shop.ts';

const DEFAULT_ATTEMPTS = 5;
/** A headless run without `--orders` places at most this many, for at most this long. */
const DEFAULT_ORDERS = 3_000;
const DEFAULT_OPEN_MS = 45_000;
const HELP = `Runs a shop of five processes, kills them at random, and audits their books.

Usage: npm run demo -- checkout [options]

  --headless   place orders for up to ${DEFAULT_OPEN_MS / 1_000} seconds, then exit: 0 only if money and goods
               balance, and every order has ended
  --orders N   the number of orders, however long they take
  --attempts N how often a step is tried before its order is compensated or parked (default: ${DEFAULT_ATTEMPTS})
  --json       with --headless: print the result as one JSON document, as the last line
  --otlp URL   export traces and metrics to this OTLP/HTTP collector (default: none)
  --port PORT  the page's port (default: a free one)
  --help       show this text
`;

const OPTIONS = { orders: [1, 1_000_000], attempts: [1, 20], otlp: 'text' } as const;
const directory = fileURLToPath(new URL('./web', import.meta.url));

async function run(options: DemoOptions<typeof OPTIONS>, terminal: Terminal): Promise<number> {
  const { headless, json, port, otlp } = options;
  if (otlp !== undefined && !(/^https?:\/\//.test(otlp) && URL.canParse(otlp))) {
    console.error(`--otlp must be the http or https URL of an OTLP collector, got '${otlp}'.`);
    return 2;
  }
  const stopTelemetry = await startTelemetry('customers', otlp);
  const { say, signal, impatience, interrupted } = terminal;
  const openMs = options.orders === undefined ? DEFAULT_OPEN_MS : undefined;
  const plan = headless
    ? { orders: options.orders ?? DEFAULT_ORDERS, openMs, pauseMs: 0, killEveryMs: 2_000 }
    : { orders: options.orders ?? 1_000_000, pauseMs: 2_000, killEveryMs: 6_000 };
  const shop = new Shop(plan.orders, otlp);
  void interrupted.then(() => {
    say('\nClosing the shop: no new orders. Waiting for orders in progress.');
  });
  impatience.addEventListener('abort', () => void shop.close());
  try {
    await shop.open(options.attempts ?? DEFAULT_ATTEMPTS);
    const scenario = new Scenario(shop, { ...plan, parksAnOrder: !headless });
    const page = await openPage({ shop, scenario, directory, port });
    say(`The shop is open: ${page.url}`);
    if (!headless) {
      say(`The sagas' operator page: ${shop.operatorPage} (its token is ${shop.token})`);
      say(
        'Kill a process, or resolve the parked order. Ctrl-C closes the shop and audits its books.',
      );
    }
    const progress = setInterval(
      () => {
        const { orders, unfinished } = scenario;
        say(`${orders.length} orders, ${unfinished} in progress, ${shop.deaths} processes killed`);
      },
      headless ? 5_000 : 30_000,
    );
    const result = await scenario.run(signal).finally(() => {
      clearInterval(progress);
      return page.close();
    });
    for (const line of summaryOf(result)) say(line);
    if (json) process.stdout.write(`${JSON.stringify(result)}\n`);
    return result.faults.length === 0 ? 0 : 1;
  } finally {
    await Promise.all([shop.close(), stopTelemetry()]);
  }
}

function summaryOf(result: Result): string[] {
  const { orders, completed, cancelled, abandoned, deaths, helped, seconds, faults } = result;
  return [
    '',
    `${orders} orders in ${seconds} s: ${completed} completed, ${cancelled} compensated.`,
    `${deaths} processes killed; ${helped} parked sagas retried.`,
    ...(abandoned > 0 ? [`You abandoned ${abandoned}: paid for, and never shipped.`] : []),
    ...faults.slice(0, 20),
    faults.length === 0
      ? 'Money, goods and parcels balance, and every order has ended.'
      : `The audit found ${faults.length} discrepancies.`,
  ];
}

await runDemo({ help: HELP, options: OPTIONS, run });
