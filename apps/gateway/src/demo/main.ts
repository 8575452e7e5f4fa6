#!/usr/bin/env node
/**
 * Entry point of `npm run demo -- gateway`. Starts all parts and always shuts them down.
 *
 * Exit codes: 0 on success, and 1 if a caller's throughput did not match its plan. `@ds/demo`
 * defines the others.
 */
import { fileURLToPath } from 'node:url';
import { styleText } from 'node:util';
import { type DemoOptions, type PageServer, runDemo, type Terminal } from '@ds/demo';
import { openPage } from './page.ts';
import { DemoProcesses } from './processes.ts';
import { Sampler } from './sampler.ts';
import { type Result, runScenario, verdictOf } from './scenario.ts';

const HELP = `Runs a small shop behind two gateways, with good and abusive callers.

Usage: npm run demo -- gateway [options]

  --headless   run the scenario and exit: 0 only if every caller's throughput was within 5%
               of its plan while a backend crashed and restarted
  --json       with --headless: print the result as one JSON document, as the last line
  --port PORT  the page's port (default: a free one)
  --help       show this text
`;

const directory = fileURLToPath(new URL('./web', import.meta.url));

async function run(options: DemoOptions, { say, signal, interrupted }: Terminal): Promise<number> {
  const demo = new DemoProcesses();
  let sampler: Sampler | undefined;
  let page: PageServer | undefined;
  try {
    await demo.open();
    sampler = new Sampler(demo);
    page = await openPage({ demo, sampler, directory, port: options.port });
    say(`Live view: ${styleText(['bold', 'cyan'], page.url)}`);
    const tell = (line: string): void => say(`${styleText('green', '*')} ${line}`);
    const result = await runScenario(demo, tell, signal);
    for (const line of told(result)) say(line);
    if (options.json) process.stdout.write(`${JSON.stringify(result)}\n`);
    if (options.headless) return result.isFair ? 0 : 1;
    say('The demo keeps running: open the page and kill a backend. Press Ctrl-C to stop.');
    await interrupted;
    return 0;
  } catch (error) {
    // In interactive mode, Ctrl-C is a normal exit.
    if (signal.aborted && !options.headless) return 0;
    throw error;
  } finally {
    await page?.close();
    await sampler?.close();
    await demo.close();
  }
}

function told(result: Result): string[] {
  const callers = result.callers.map(({ name, servedPerSecond, duePerSecond }) => {
    const served = servedPerSecond.toFixed(1).padStart(6);
    return `  ${name.padEnd(8)} ${served} requests/s served, expected: ${duePerSecond ?? 'spare capacity'}`;
  });
  const [alone, abuse] = [result.aloneP99Ms, result.underAbuseP99Ms].map((ms) => ms.toFixed(0));
  return [
    '',
    ...callers,
    `  p99 latency of good callers: ${alone} ms alone, ${abuse} ms under abuse.`,
    '',
    styleText(result.isFair ? 'green' : 'red', verdictOf(result.callers)),
  ];
}

await runDemo({ help: HELP, run });
