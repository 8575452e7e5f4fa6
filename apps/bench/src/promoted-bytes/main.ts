/**
 * `node apps/bench/dist/promoted-bytes/main.js [PREFIX ...]`, after a build: measures each workload in a
 * fresh process, and fails if the finished calls of one do not die young. measure.ts has the method.
 *
 * It measures the built packages, because a bundler can change where V8 allocates a closure.
 */
import { fileURLToPath } from 'node:url';
import { runProgram } from '../rounds.ts';
import { type Figures, promotesTooMuch, TABLE_HEAD, tableRow } from './verdict.ts';
import { WORKLOADS } from './workloads.ts';

const MEASURE = fileURLToPath(new URL('measure.js', import.meta.url));

const all = Object.keys(WORKLOADS);
const prefixes = process.argv.slice(2);
const names = prefixes.length === 0 ? all : prefixes.flatMap(namesBeginningWith);

console.log(`64 concurrent callers, on Node ${process.version}\n\n${TABLE_HEAD}`);
const failed: string[] = [];
for (const name of names) {
  const output = await runProgram([process.execPath, '--expose-gc', MEASURE, name]);
  const figures = JSON.parse(output) as Figures;
  const hasFailed = promotesTooMuch(figures, WORKLOADS[name]!.maxWastedBytes);
  console.log(tableRow(name, figures, hasFailed));
  if (hasFailed) failed.push(name);
}
if (failed.length > 0) {
  console.log(`\nThese keep finished calls alive: ${failed.join('; ')}.`);
  process.exitCode = 1;
}

function namesBeginningWith(prefix: string): string[] {
  const found = all.filter((name) => name.startsWith(prefix));
  if (found.length > 0) return found;
  console.error(`No workload begins with '${prefix}'. The workloads are:\n${all.join('\n')}`);
  return process.exit(1);
}
