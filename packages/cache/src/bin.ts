#!/usr/bin/env node
/** `npx @ds/cache simulate REQUESTS`: replays a request trace through every eviction policy. */
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { parseTrace } from './bin/trace-file.ts';
import { curves, picture, report } from './simulation-report.ts';

const USAGE = `usage: ds-cache simulate REQUESTS --capacity N [--svg FILE]

Replays the trace in the file REQUESTS (one key per line, plain or gzip; "-" for standard input)
and prints the hit rate of each eviction policy at capacities from N/4 to 4N entries. "belady"
is the offline optimum.

  --svg FILE  also plot the hit rates to FILE`;

try {
  run(process.argv.slice(2));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}

function run(args: readonly string[]): void {
  const { positionals, values } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { capacity: { type: 'string' }, svg: { type: 'string' }, help: { type: 'boolean' } },
  });
  const [command, file, ...more] = positionals;
  if (values.help) {
    console.log(USAGE);
    return;
  }
  const capacity = Number(values.capacity);
  if (command !== 'simulate' || file === undefined || more.length > 0) throw new Error(USAGE);
  if (!Number.isSafeInteger(capacity) || capacity < 1) {
    const got = values.capacity === undefined ? 'it is missing' : `got "${values.capacity}"`;
    throw new Error(`--capacity must be an integer of at least 1: ${got}`);
  }
  const name = file === '-' ? 'standard input' : file;
  const requests = parseTrace(readFileSync(file === '-' ? 0 : file), name);
  if (new Set(requests).size === requests.length) {
    console.error(`warning: no line of ${name} repeats: each line must hold only the key`);
  }
  const rates = curves(requests, capacity, (name) => process.stderr.write(`${name} ... `));
  process.stderr.write('\n');
  console.log(report(requests, rates));
  if (values.svg !== undefined) {
    writeFileSync(values.svg, picture(rates));
    console.log(`\nplot written to ${values.svg}`);
  }
}
