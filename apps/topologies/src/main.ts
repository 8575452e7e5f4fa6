#!/usr/bin/env node
import { styleText } from 'node:util';
/**
 * Entry point of `npm run demo -- topologies`.
 *
 * Exit codes: 0 on success, and 1 if a topology or an isolation level broke a guarantee that it
 * declares. `@ds/demo` defines the others.
 */
import { type DemoOptions, runDemo, type Terminal } from '@ds/demo';
import { type AnomalyResult, findAnomalyViolations, runAnomalies } from './bank/anomalies.ts';
import { describeLedger, totalOf } from './bank/ledger.ts';
import { Comparison } from './comparison.ts';
import { InteractiveDemo } from './interactive.ts';
import { COLUMNS, formatAnomalies, formatTable } from './table.ts';
import { TOPOLOGIES } from './topologies/index.ts';
import { isTransportName, TRANSPORT_TITLES } from './transports.ts';
import { exitCodeOf, type Result } from './verdict.ts';

const NAMES = TOPOLOGIES.map(({ name }) => name).join(', ');
const OPTIONS = { topology: 'text', transport: 'text', rate: [5, 200] } as const;
const DEFAULT_RATE = 25;
const HELP = `Runs the same shopping carts and the same faults on each replication topology,
and a bank with transactions across the shards of sharded Raft.

Usage: npm run demo -- topologies [options]

  --headless        print the table and exit: 0 only if every declared guarantee held
  --topology NAME   run only one of: ${NAMES}
  --transport NAME  websocket (default), or nats, which starts a private nats-server
  --rate N          requests per second to each node (default: ${DEFAULT_RATE})
  --json            print the results as one JSON document, as the last line
  --port PORT       the page's port (default: a free one)
  --help            show this text
`;

async function run(
  options: DemoOptions<typeof OPTIONS>,
  { say, signal }: Terminal,
): Promise<number> {
  const topologies = TOPOLOGIES.filter(({ name }) => name === (options.topology ?? name));
  if (topologies.length === 0) return reject('topology', NAMES, options.topology);
  const { transport = 'websocket' } = options;
  if (!isTransportName(transport)) {
    return reject('transport', Object.keys(TRANSPORT_TITLES).join(', '), transport);
  }
  const comparison = new Comparison(topologies, transport, options.rate ?? DEFAULT_RATE, say);
  const anomalies = await runAnomalies();
  const print = (results: readonly Result[]): void => {
    for (const line of summary(results, anomalies)) say(line);
    const document = { transport, results, anomalies };
    if (options.json) process.stdout.write(`${JSON.stringify(document)}\n`);
  };
  if (options.headless) {
    const results = await comparison.measureAll(signal);
    print(results);
    return findAnomalyViolations(anomalies).length > 0 ? 1 : exitCodeOf(results);
  }
  await new InteractiveDemo(comparison, anomalies).run({
    port: options.port,
    signal,
    onListening: (url) => say(`Live view: ${styleText(['bold', 'cyan'], url)}`),
    onMeasured(results) {
      print(results);
      say('The demo keeps running: inject your own faults on the page. Press Ctrl-C to stop.');
    },
  });
  return 0;
}

/** Reports an invalid option, and returns the exit code. */
function reject(option: string, choices: string, value: string | undefined): number {
  const problem = `--${option} must be one of ${choices}, got '${value}'.`;
  process.stderr.write(
    `${styleText('red', 'The demo failed:', { stream: process.stderr })} ${problem}\n`,
  );
  return 2;
}

function summary(results: readonly Result[], anomalies: readonly AnomalyResult[]): string[] {
  const broken = results.flatMap(({ topology, violations }) =>
    violations.map((violation) => styleText('red', `${topology} broke a guarantee: ${violation}`)),
  );
  broken.push(...findAnomalyViolations(anomalies).map((violation) => styleText('red', violation)));
  const banks = results.flatMap(({ topology, bank }) =>
    bank
      ? [`Bank on ${topology}: final total ${totalOf(bank.statement)}; ${describeLedger(bank)}`, '']
      : [],
  );
  return [
    '',
    ...formatTable(results),
    '',
    ...COLUMNS.map(({ heading, meaning }) => styleText('dim', `${heading.padEnd(12)} ${meaning}`)),
    '',
    ...banks,
    ...formatAnomalies(anomalies),
    '',
    ...(broken.length > 0 ? broken : [styleText('green', 'Every declared guarantee held.')]),
  ];
}

await runDemo({ help: HELP, options: OPTIONS, run });
