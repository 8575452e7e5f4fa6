#!/usr/bin/env node
/** `npx @ds/cache simulate REQUESTS`: replays a request trace through every eviction policy. */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  createProgram,
  encodingOption,
  integerFrom,
  runProgram,
  writeOut,
} from '@ds/internal/command';
import { parseTrace } from './bin/trace-file.ts';
import { curves, picture, report } from './simulation-report.ts';

const program = createProgram('ds-cache', 'Compares eviction policies on your own requests.');
program
  .command('simulate')
  .summary('Prints the hit rate of each policy.')
  .description(
    'Replays a trace, and prints the hit rate of each eviction policy at capacities from N/4 to 4N entries. "belady" is the offline optimum.',
  )
  .argument('<requests>', 'a file with one key per line, plain or gzip; "-" for standard input')
  .requiredOption('--capacity <N>', 'the number of entries', integerFrom(1))
  .option('--svg <file>', 'also plot the hit rates')
  .addOption(encodingOption())
  .action(simulate);
void runProgram(program);

async function simulate(
  file: string,
  { capacity, svg, encoding }: { capacity: number; svg?: string; encoding?: string },
): Promise<void> {
  const name = file === '-' ? 'standard input' : file;
  const requests = parseTrace(readFileSync(file === '-' ? 0 : file), name, encoding);
  if (new Set(requests).size === requests.length) {
    console.error(`warning: no line of ${name} repeats: each line must hold only the key`);
  }
  const rates = curves(requests, capacity, (name) => process.stderr.write(`${name} ... `));
  process.stderr.write('\n');

  try {
    await writeOut(`${report(requests, rates)}\n`);
  } finally {
    // The plot is wanted even if the reader of the report has exited.
    if (svg !== undefined) writeFileSync(svg, picture(rates));
  }
  if (svg !== undefined) await writeOut(`\nplot written to ${svg}\n`);
}
