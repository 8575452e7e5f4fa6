/**
 * Measures short programs, each in a fresh process. A figure is the CPU time of all threads, without
 * Node's own start, child processes and waits for the disk.
 *
 * A run includes its import, so work that is only postponed gains nothing there. A program imports
 * nothing else, because a module that it had loaded would come for free.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { median } from '../comparison.ts';
import { isSelected } from '../contender.ts';

const RECORDS = 100_000;
const BATCH = 1_000;
const PROCESSES_PER_FIGURE = 5;

export interface Subject {
  /** The start of its rows' names. */
  readonly row: string;
  readonly library: string;
  /** For a store: expressions that open it in `path`, given the imported `library`. */
  readonly open?: { readonly toWrite: string; readonly toRead: string };
}

const FILL = `
  const bio = 'Some ordinary words in a sentence. '.repeat(3);
  const put = (id) => db.put('user:' + ((id * 7919) % ${RECORDS}), {
    id, name: 'User number ' + id, email: 'u' + id + '@example.com', bio,
  });
  for (let first = 0; first < ${RECORDS}; first += ${BATCH}) {
    await Promise.all(Array.from({ length: ${BATCH} }, (_, nth) => put(first + nth)));
  }`;
const READ = `if ((await db.get('user:7919')).id !== 1) throw new Error('a wrong record');`;

/** @param modules the `node_modules` that has the libraries */
export function runSubjects(
  about: Omit<RoundReport, 'figures'>,
  modules: string,
  subjects: readonly Subject[],
): void {
  const { folder } = parseArgs({ options: { folder: { type: 'string' } } }).values;
  const figures: Record<string, number> = {};

  for (const { row, library, open } of subjects) {
    const project = join(folder!, encodeURIComponent(library));
    const run = (body: string): number => runProgram(project, library, body);
    const withStore = (opening: string, use: string): string =>
      `const db = await ${opening};\n${use}\nawait db.close();`;

    const bodies = {
      [`${row}: import`]: '',
      ...(open && {
        [`${row}: run`]: withStore(open.toWrite, READ),
        [`${row}: read-only run`]: withStore(open.toRead, READ),
      }),
    };
    const selected = Object.entries(bodies).filter(([name]) => isSelected(name));

    if (selected.length > 0 && !existsSync(project)) {
      mkdirSync(project);
      symlinkSync(modules, join(project, 'node_modules'), 'junction');
      // The first open after the load may have a log to replay.
      if (open) for (const use of [FILL, READ]) run(withStore(open.toWrite, use));
    }
    for (const [name, body] of selected) {
      figures[name] = median(Array.from({ length: PROCESSES_PER_FIGURE }, () => run(body)));
    }
  }
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

/** Returns the milliseconds of the import and of `body`. */
function runProgram(project: string, library: string, body: string): number {
  const file = join(project, 'program.mjs');
  const source = `
    const path = ${JSON.stringify(join(project, 'data'))};
    const before = process.cpuUsage();
    const library = await import('${library}');
    ${body}
    const { user, system } = process.cpuUsage(before);
    console.log(String((user + system) / 1000));`;
  writeFileSync(file, source);
  return Number(execFileSync(process.execPath, [file], { encoding: 'utf8' }));
}
