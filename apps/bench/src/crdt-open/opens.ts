/**
 * Measures the rows of one library. The stored forms of the documents are prepared in the first round, and
 * each open runs in a process of its own, whose code is cold.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import type { RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';
import { DOCUMENTS, historyOf, type Kind, type Replica } from './documents.ts';
import { bench, PATHS } from './index.ts';

const PAGES = fileURLToPath(import.meta.url).replace(
  /[/\\](dist|src)[/\\].*$/,
  '/src/crdt-open/page',
);

export interface OpenLibrary {
  create(kind: Kind, replica: number): Replica;
  /** Returns what an open along `path` starts from. For `bytes`, that is the size of a join. */
  prepare(kind: Kind, path: string, history: Uint8Array): unknown;
  /** Does everything that is not measured, and returns the open. */
  opener(kind: Kind, path: string, prepared: never): () => unknown;
  /** The name of its program in page/, and further modules to serve. */
  readonly page: string;
  readonly modules?: Readonly<Record<string, string>>;
}

export async function report(
  about: Omit<RoundReport, 'figures'>,
  library: OpenLibrary,
): Promise<void> {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({ options: { scale: text, folder: text, open: text } });
  const fileOf = (name: string): string => join(values.folder!, `${library.page} ${name}`);
  if (values.open !== undefined) return await openOnce(library, values.open, fileOf(values.open));

  const cached = async <Value>(name: string, make: () => Value): Promise<Awaited<Value>> => {
    if (!existsSync(fileOf(name))) writeFileSync(fileOf(name), serialize(await make()));
    return deserialize(readFileSync(fileOf(name)));
  };

  const figures: Record<string, number> = {};
  for (const { name: row } of bench.measures.filter(({ name }) => isSelected(name))) {
    const { path, name, kind } = partsOf(row);
    const create = (replica: number): Replica => library.create(kind, replica);
    const history = await cached(name, () => historyOf(name, Number(values.scale), create));
    if (path === 'Chromium') {
      figures[row] = await openInChromium(library, history);
      continue;
    }

    const prepared = await cached(row, () => library.prepare(kind, path, history));
    const command = [...process.argv.slice(1), `--open=${row}`];
    figures[row] =
      path === 'bytes'
        ? (prepared as number) / 1_000
        : Number(execFileSync(process.execPath, command));
  }
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

function partsOf(row: string): { path: string; name: string; kind: Kind } {
  const [name, label] = row.split(': ') as [string, string];
  const [path] = Object.entries(PATHS).find(([, each]) => each === label)!;
  return { path, name, kind: DOCUMENTS[name]!.kind };
}

/** Prints the CPU time of one open, in milliseconds. */
async function openOnce(library: OpenLibrary, row: string, file: string): Promise<void> {
  const { path, kind } = partsOf(row);
  const open = library.opener(kind, path, deserialize(readFileSync(file)) as never);
  // Lets the threads finish that still compile the imports.
  await sleep(30);
  const start = process.cpuUsage();
  await open();
  console.log(`${cpuUsSince(start) / 1_000}`);
}

/** Fills IndexedDB, restarts the browser, and returns the elapsed time of an open. */
async function openInChromium(
  { page, modules }: OpenLibrary,
  history: Uint8Array,
): Promise<number> {
  const { BrowserRun } = await import('@ds/internal/browsers');
  const entries = { page: `${PAGES}/${page}.ts`, ...modules };
  const run = await BrowserRun.serve('chromium', entries, { history });
  try {
    run.launch('/page?fill');
    await run.next();
    await run.kill();
    run.launch('/page');
    return await run.next<number>();
  } finally {
    await run.close();
  }
}
