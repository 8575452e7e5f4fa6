#!/usr/bin/env node
/**
 * `npm run demo -- gateway`: the program. Puts the parts together, and takes them apart again
 * whatever happens.
 *
 * Exit codes: 0 shown; 1 somebody did not get what the policy says; for the others see `play`.
 */
import { fileURLToPath } from 'node:url';
import { type DemoOptions, type PageServer, play, type Terminal } from '@ds/demo';
import colors from 'picocolors';
import { openPage } from './page.ts';
import { Painter } from './sampler.ts';
import { type Result, rehearse } from './scenario.ts';
import { Stage } from './processes.ts';

const HELP = `Runs a small shop behind two gateways, with good and abusive callers.

Usage: npm run demo -- gateway [options]

  --headless   end with an exit code: 0 only if everybody got what the policy says, within 5%,
               while a process died and returned
  --json       with --headless: print the result as one JSON document, as the last line
  --port PORT  the page's port (default: a free one)
  --help       show this text
`;

const directory = fileURLToPath(new URL('./web', import.meta.url));

async function run(options: DemoOptions, { say, signal, interrupted }: Terminal): Promise<number> {
  const stage = new Stage();
  let painter: Painter | undefined;
  let page: PageServer | undefined;
  try {
    await stage.open();
    painter = new Painter(stage);
    page = await openPage({ stage, painter, directory, port: options.port });
    say(`The picture of it: ${colors.bold(colors.cyan(page.url))}`);
    const tell = (line: string): void => say(`${colors.green('*')} ${line}`);
    const result = await rehearse(stage, tell, signal);
    for (const line of told(result)) say(line);
    if (options.json) process.stdout.write(`${JSON.stringify(result)}\n`);
    if (options.headless) return result.isFair ? 0 : 1;
    say('All goes on: open the page, and kill something. Ctrl-C ends it.');
    await interrupted;
    return 0;
  } catch (error) {
    // Whoever looks at the page may end it at any time.
    if (signal.aborted && !options.headless) return 0;
    throw error;
  } finally {
    await page?.close();
    await painter?.close();
    await stage.close();
  }
}

function told(result: Result): string[] {
  const callers = result.callers.map(({ name, servedPerSecond, duePerSecond }) => {
    const served = servedPerSecond.toFixed(1).padStart(6);
    return `  ${name.padEnd(8)} ${served} served a second, due: ${duePerSecond ?? 'what others leave'}`;
  });
  const [alone, abuse] = [result.aloneP99Ms, result.underAbuseP99Ms].map((ms) => ms.toFixed(0));
  return [
    '',
    ...callers,
    `  Good callers wait ${alone} ms alone and ${abuse} ms under abuse (p99).`,
    '',
    result.isFair
      ? colors.green('Everybody got what the policy says.')
      : colors.red('Somebody did not get what the policy says.'),
  ];
}

await play({ help: HELP, run });
