#!/usr/bin/env node
/**
 * `npm run demo -- lab`. With `--headless` it exits with 1 if a check fails, except in the run that
 * shows the planted bug. See `@ds/demo` for the other exit codes.
 */
import { fileURLToPath } from 'node:url';
import { styleText } from 'node:util';
import { type DemoOptions, PageServer, runDemo, type Terminal } from '@ds/demo';
import { SCENARIO_IDS } from './catalog.ts';
import { runLab } from './lab.ts';
import { formatLink, LinkError, type Plan, parseLink } from './link.ts';
import { isViolated } from './recording.ts';

const HELP = `Serves a page that runs the packages in the simulator, where you inject faults.

Usage: npm run demo -- lab [options]

  --headless   run every scenario here, print its checks and trace hash, and exit: 0 only
               if every check holds and the planted bug is found
  --link LINK  open this link of the page, or with --headless replay only its run
  --json       with --headless: print the results as one JSON document, as the last line
  --port PORT  the page's port (default: a free one)
  --help       show this text
`;

const OPTIONS = { link: 'text' } as const;

async function run(options: DemoOptions<typeof OPTIONS>, terminal: Terminal): Promise<number> {
  let link: ReturnType<typeof parseLink> | undefined;
  try {
    link = options.link === undefined ? undefined : parseLink(options.link);
  } catch (error) {
    if (!(error instanceof LinkError)) throw error;
    process.stderr.write(
      `${styleText('red', 'The link is malformed:', { stream: process.stderr })} ${error.message}.\n`,
    );
    return 2;
  }
  if (options.headless) {
    const plans = link ? [link.plan] : SCENARIO_IDS.map((scenario) => ({ scenario, seed: 1 }));
    return runHeadless(plans, options.json, terminal);
  }
  const directory = fileURLToPath(new URL('./web', import.meta.url));
  const page = await PageServer.listen({ directory, port: options.port, obey: () => undefined });
  const url = page.url + (link ? formatLink(link) : '');
  terminal.say(`The lab is open: ${styleText(['bold', 'cyan'], url)}\nPress Ctrl-C to stop.`);
  await terminal.interrupted;
  await page.close();
  return 0;
}

async function runHeadless(
  plans: readonly Plan[],
  json: boolean,
  { say, signal }: Terminal,
): Promise<number> {
  const runs = [];
  for (const given of plans) {
    signal.throwIfAborted();
    const { recording, hunt } = await runLab(given, () => signal.throwIfAborted());
    const { plan, checks, events, traceHash } = recording;
    const link = formatLink({ plan });
    say(`${styleText('bold', plan.scenario)}: ${events} events, trace hash ${traceHash}`);
    if (hunt) say(`  Found the planted bug in ${hunt.seeds} seeds, shrunk in ${hunt.runs} runs.`);
    for (const { property, holds, detail } of checks) {
      say(`  ${holds ? styleText('green', '✓') : styleText('red', '✗')} ${property}: ${detail}`);
    }
    say(styleText('dim', `  ${link}`));
    const isExpected = isViolated(recording) === (hunt !== undefined);
    runs.push({ scenario: plan.scenario, link, events, traceHash, checks, isExpected });
  }
  if (json) process.stdout.write(`${JSON.stringify({ runs })}\n`);
  return runs.every(({ isExpected }) => isExpected) ? 0 : 1;
}

await runDemo({ help: HELP, options: OPTIONS, run });
