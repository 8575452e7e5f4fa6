/**
 * `npm run bench -- --write [PACKAGE… | PAGE.md…] [--saved]`: runs the commands on the pages of those
 * packages, or of all, and rewrites their tables and the headlines of the READMEs. A page that is named
 * by its path, and has no figures yet, gets them below each of its commands.
 *
 * Each run is saved in .ds/bench. `--saved` takes a command's saved run if there is one, which
 * resumes after an interruption, or applies a changed pattern of rows. `--only TEXT` runs only the
 * commands that contain that text, and keeps the other tables. `--headlines` runs none.
 */
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { machine } from '../machine.ts';
import { runProgram } from '../rounds.ts';
import { argumentsOf, figuresIn, withEmptyFigures, withFigures } from './blocks.ts';
import { figuresOf, type Run } from './figures.ts';
import { pagesWithHeadlines } from './headlines.ts';

const SAVED = '.ds/bench';
const BENCH = fileURLToPath(new URL('../main.js', import.meta.url));

const { values, positionals: names } = parseArgs({
  options: { saved: { type: 'boolean' }, only: { type: 'string' }, headlines: { type: 'boolean' } },
  allowPositionals: true,
});
const read = (path: string): string => readFileSync(path, 'utf8');
const runs = new Map<string, Promise<Run>>();

const paths = values.headlines ? [] : (names.length > 0 ? names : ['*']).flatMap(pagesOf);
for (const path of paths) {
  const page = figuresIn(read(path)).length > 0 ? read(path) : withEmptyFigures(read(path));
  const bodies: string[] = [];
  for (const { command, rows, body } of figuresIn(page)) {
    const isChosen = command.includes(values.only ?? '');
    bodies.push(isChosen ? figuresOf(await runs.getOrInsertComputed(command, runOf), rows) : body);
  }
  writeFileSync(path, withFigures(page, bodies));
  console.error(`✓ ${path}`);
}
if (runs.size === 0 && !values.headlines) {
  console.error(`No command on those pages contains '${values.only ?? ''}'.`);
  process.exit(1);
}
for (const [path, page] of pagesWithHeadlines(read)) writeFileSync(path, page);

function pagesOf(name: string): string[] {
  if (name.endsWith('.md')) return [name];
  const pages = globSync(`{packages,apps}/${name}/docs/*.md`).filter(
    (path) => figuresIn(read(path)).length > 0,
  );
  if (pages.length > 0) return pages.sort();
  console.error(`No page of '${name}' has figures.`);
  return process.exit(1);
}

async function runOf(command: string): Promise<Run> {
  const file = `${SAVED}/${encodeURIComponent(command)}.json`;
  if (values.saved && existsSync(file)) return JSON.parse(read(file)) as Run;

  console.error(`… npm run bench -- ${command}`);
  const printed = await runProgram([process.execPath, BENCH, ...argumentsOf(command), '--json']);
  const output = JSON.parse(printed.trimEnd().split('\n').at(-1)!) as object;
  const run: Run = { machine: machine(), date: new Date().toISOString(), output };
  mkdirSync(SAVED, { recursive: true });
  writeFileSync(file, JSON.stringify(run));
  return run;
}
