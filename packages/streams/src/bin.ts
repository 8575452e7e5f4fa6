#!/usr/bin/env node
/** The `ds-batch` command: runs a job file on this machine, or one step of it for Spark. */
import { parseArgs } from 'node:util';
import { argument, checkOptions } from '@ds/internal';
import { escapeControls } from '@ds/internal/terminal';
import type { Progress } from './batch/coordinator.ts';
import { type BatchObjects, OBJECTS } from './batch/formats/objects.ts';
import { outputEncoder } from './batch/formats/output.ts';
import { localFiles } from './batch/node/files.ts';
import { loadJob } from './batch/node/job-file.ts';
import { FileScratch } from './batch/node/scratch-file.ts';
import { describeJob, linesUntilEnd, pipeStage } from './batch/pipe.ts';
import { COLLECT_FIELDS, checkOutput, OUTPUT_FIELDS, runDataset, specOf } from './batch/run.ts';

const USAGE = `usage: ds-batch run JOB --input NAME=FILE... --output FILE [options]

Runs the dataset that the module JOB exports, on this machine's threads.

  --input NAME=FILE   binds an input to a file, or to a folder that ends in /; repeatable
  --output FILE       a .csv, .tsv, .jsonl, .json or .parquet file, replaced atomically
  --column NAME:TYPE  a column of the output: string, number, boolean or timestamp; repeatable
  --export NAME       the export of JOB to run (default: default)
  --threads N         (default: one per core)
  --partitions N      tasks of each reduction, sort and join (default: 16)
  --memory-bytes N    heap of a shuffle or join before it spills (default: 33554432)
  --split-bytes N     input of one task (default: 16777216)

If JOB exports a function openObjects, files are keys of the object store that it returns.
The commands plan, pipe and write are the steps of the Spark launcher.`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const list = { type: 'string', multiple: true } as const;
const OPTIONS = {
  input: list,
  output: text,
  column: list,
  export: text,
  threads: text,
  partitions: text,
  'memory-bytes': text,
  'split-bytes': text,
  help: flag,
} as const;
const PROGRESS_EVERY_MS = process.stderr.isTTY ? 100 : 5_000;
const CLEAR_LINE = process.stderr.isTTY ? '\r\x1b[K' : '';

/** Messages quote input files, whose control characters must not reach the terminal. */
function say(...lines: string[]): void {
  console.error(CLEAR_LINE + lines.map(escapeControls).join('\n'));
}

const warn = (message: string): void => say(`warning: ${message}`);
const interrupt = new AbortController();

main().catch((error: unknown) => {
  const { message = String(error), code, cause } = Object(error) as Error & { code?: string };
  const stack =
    code === 'STREAMS_FUNCTION_FAILED' ? (cause as Error | undefined)?.stack : undefined;
  say(message, ...(stack?.split('\n').slice(1, 4) ?? []));
  process.exitCode = interrupt.signal.aborted ? 130 : 1;
  // A step that fails must not wait for the rest of its input.
  process.stdin.destroy();
});

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: OPTIONS });
  if (values.help) return console.log(USAGE);
  const [command = '', job, ...more] = positionals;
  if (!['run', 'plan', 'pipe', 'write'].includes(command) || !job || more.length > 0) {
    process.exitCode = 2;
    return console.error(USAGE);
  }
  // Standard output carries data, so what the job logs must go elsewhere.
  if (command !== 'run') Object.assign(console, new console.Console(process.stderr));
  const loaded = await loadJob(job).catch((cause: unknown) => {
    // A dynamic import reports neither the file nor the line.
    if (!(cause instanceof SyntaxError)) throw cause;
    throw new Error(`cannot load ${job}: ${cause.message}; \`node ${job}\` shows the line`, {
      cause,
    });
  });
  const { openObjects } = loaded.exported;
  const objects: BatchObjects & { close?(): unknown } =
    typeof openObjects === 'function'
      ? argument('the result of openObjects', await openObjects(), OBJECTS)
      : localFiles;
  const inputs: Record<string, string[]> = Object.create(null);
  for (const [name, key] of pairs('--input NAME=FILE', values.input, /^([^=]+)=(.+)$/s)) {
    (inputs[name] ??= []).push(key);
  }
  const options = {
    job,
    objects,
    inputs,
    exportName: values.export,
    threads: numberOf('--threads', values.threads),
    partitions: numberOf('--partitions', values.partitions),
    memoryBytes: numberOf('--memory-bytes', values['memory-bytes']),
    splitBytes: numberOf('--split-bytes', values['split-bytes']),
  };
  const columns = pairs('--column NAME:TYPE', values.column, /^(.+):(\w+)$/s);
  const outputOptions = () => {
    const outputColumns = columns.length > 0 ? Object.fromEntries(columns) : undefined;
    return checkOptions(
      'ds-batch',
      { output: values.output, outputColumns } as never,
      OUTPUT_FIELDS,
    );
  };
  try {
    if (command === 'run') await run({ ...options, ...outputOptions() });
    else if (command === 'plan') {
      const spec = await specOf(loaded, checkOptions('ds-batch', options, COLLECT_FIELDS));
      if (values.output !== undefined) {
        await outputEncoder(values.output, outputOptions());
        await checkOutput(values.output, options);
      }
      await write(`${JSON.stringify(describeJob(spec))}\n`);
    } else if (command === 'pipe') {
      const scratch = new FileScratch();
      await pipeStage({ plans: loaded.plans, objects, scratch, input: process.stdin, write, warn });
    } else {
      const encode = await outputEncoder(outputOptions().output, outputOptions());
      await objects.put(outputOptions().output, encode(resultLines()));
    }
  } finally {
    await objects.close?.();
  }
}

async function run(options: Parameters<typeof runDataset>[0]): Promise<void> {
  for (const name of ['SIGINT', 'SIGTERM']) {
    process.once(name, () => interrupt.abort(new Error('interrupted; the output is unchanged')));
  }
  let shownMs = performance.now();
  const onProgress = ({ stage, tasks, tasksDone, rowsRead }: Progress): void => {
    if (performance.now() - shownMs < PROGRESS_EVERY_MS) return;
    shownMs = performance.now();
    const line = `${tasksDone}/${tasks} tasks, ${rowsRead} rows read: ${stage}`;
    if (!process.stderr.isTTY) say(line);
    else process.stderr.write(CLEAR_LINE + line.slice(0, (process.stderr.columns || 80) - 1));
  };
  const result = await runDataset({ ...options, onProgress, signal: interrupt.signal });
  for (const message of result.warnings) warn(message);
  say(`read ${result.rowsRead} rows, and wrote ${result.rowsWritten} to ${options.output}`);
}

async function* resultLines(): AsyncGenerator<Uint8Array> {
  for await (const lines of linesUntilEnd(process.stdin))
    yield Buffer.from(`${lines.join('\n')}\n`);
}

function write(data: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });
}

function pairs(usage: string, given: string[] | undefined, pattern: RegExp): [string, string][] {
  return (given ?? []).map((each) => {
    const [, name, value] = pattern.exec(each) ?? [];
    if (name === undefined || value === undefined)
      throw new Error(`expected ${usage}, got '${each}'`);
    return [name, value];
  });
}

function numberOf(option: string, given: string | undefined): number | undefined {
  if (given === undefined || /^\d+$/.test(given))
    return given === undefined ? given : Number(given);
  throw new Error(`${option} must be a whole number, got '${given}'`);
}
