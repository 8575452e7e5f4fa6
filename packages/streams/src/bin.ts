#!/usr/bin/env node
/** The `ds-batch` command: runs a job file on this machine, or one step of it for Spark. */
import { argument, checkOptions } from '@ds/internal';
import {
  createProgram,
  encodingOption,
  integerFrom,
  note,
  onInterrupt,
  Progress,
  repeated,
  runProgram,
  UsageError,
  writeAll,
} from '@ds/internal/command';
import { escapeControls } from '@ds/internal/terminal';
import { type BatchObjects, OBJECTS } from './batch/formats/objects.ts';
import { outputEncoder } from './batch/formats/output.ts';
import { localFiles } from './batch/node/files.ts';
import { loadJob } from './batch/node/job-file.ts';
import { FileScratch } from './batch/node/scratch-file.ts';
import {
  COLLECT_FIELDS,
  type CollectOptions,
  checkOutput,
  OUTPUT_FIELDS,
  runDataset,
  specOf,
} from './batch/run.ts';
import { describeJob, linesUntilEnd, pipeStage } from './batch/spark-pipe.ts';

const DESCRIPTION = `Runs the dataset that the module <job> exports.

If the module exports a function openObjects, files are keys of the object store that it returns.`;

/** Of the usage errors, only these have the exit code 2. */
const WRONG_ARGUMENTS = /^commander\.(help|unknownCommand|missingArgument|excessArguments)$/;

const count = integerFrom(0);
const program = createProgram('ds-batch', DESCRIPTION)
  .option('--input <name=file>', 'a file, or a folder that ends in /; repeatable', repeated)
  .addOption(encodingOption())
  .option('--output <file>', 'a .csv, .tsv, .jsonl, .json or .parquet file, replaced atomically')
  .option('--column <name:type>', 'string, number, boolean or timestamp; repeatable', repeated)
  .option('--export <name>', 'the export of the job to run (default: default)')
  .option('--threads <N>', '(default: one per core)', count)
  .option('--partitions <N>', 'tasks of each reduction, sort and join (default: 16)', count)
  .option(
    '--memory-bytes <N>',
    'heap of a shuffle or join until it spills (default: 32 MiB)',
    count,
  )
  .option('--split-bytes <N>', 'input of one task (default: 16 MiB)', count);
const COMMANDS = {
  run: "Runs the job on this machine's threads.",
  plan: 'For the Spark launcher: prints the stages.',
  pipe: 'For the Spark launcher: runs one task.',
  write: 'For the Spark launcher: writes the output.',
};
for (const [name, description] of Object.entries(COMMANDS)) {
  program
    .command(`${name} <job>`)
    .description(description)
    .action((job: string) => main(name, job));
}

const warn = (message: string): void => note(`warning: ${message}`);
const interrupt = new AbortController();

void runProgram(program, (error) => {
  // A step that fails must not wait for the rest of its input.
  process.stdin.destroy();
  if (error instanceof UsageError) return { exitCode: WRONG_ARGUMENTS.test(error.reason) ? 2 : 1 };
  const { message = String(error), code, cause } = Object(error) as Error & { code?: string };
  const stack =
    code === 'STREAMS_FUNCTION_FAILED' ? (cause as Error | undefined)?.stack : undefined;
  // Messages quote input files, whose line breaks must not reach the terminal.
  const lines = [escapeControls(message), ...(stack?.split('\n').slice(1, 4) ?? [])];
  return { message: lines.join('\n'), exitCode: interrupt.signal.aborted ? 130 : 1 };
});

async function main(command: string, job: string): Promise<void> {
  const values = program.opts();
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
    encoding: values.encoding,
    exportName: values.export,
    threads: values.threads,
    partitions: values.partitions,
    memoryBytes: values.memoryBytes,
    splitBytes: values.splitBytes,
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
      const spec = await specOf(
        loaded,
        checkOptions<CollectOptions>('ds-batch', options, COLLECT_FIELDS),
      );
      if (values.output !== undefined) {
        await outputEncoder(values.output, outputOptions());
        await checkOutput(values.output, options);
      }
      await writeAll(`${JSON.stringify(describeJob(spec))}\n`);
    } else if (command === 'pipe') {
      const scratch = new FileScratch();
      await pipeStage({
        plans: loaded.plans,
        objects,
        scratch,
        input: process.stdin,
        write: writeAll,
        warn,
      });
    } else {
      const encode = await outputEncoder(outputOptions().output, outputOptions());
      await objects.put(outputOptions().output, encode(resultLines()));
    }
  } finally {
    await objects.close?.();
  }
}

async function run(options: Parameters<typeof runDataset>[0]): Promise<void> {
  onInterrupt(() => interrupt.abort(new Error('interrupted; the output is unchanged')));
  const progress = new Progress({ isDelayed: true });
  const result = await runDataset({
    ...options,
    signal: interrupt.signal,
    onProgress: ({ stage, tasks, tasksDone, rowsRead }) =>
      progress.show(`${tasksDone}/${tasks} tasks, ${rowsRead} rows read: ${stage}`),
  }).finally(() => progress.clear());
  for (const message of result.warnings) warn(message);
  const { rowsRead, rowsSkipped, rowsWritten } = result;
  const skipped = rowsSkipped === 0 ? '' : ` skipped ${rowsSkipped} title or header rows,`;
  note(`read ${rowsRead} rows,${skipped} and wrote ${rowsWritten} to ${options.output}`);
}

async function* resultLines(): AsyncGenerator<Uint8Array> {
  for await (const lines of linesUntilEnd(process.stdin))
    yield Buffer.from(`${lines.join('\n')}\n`);
}

function pairs(usage: string, given: string[] | undefined, pattern: RegExp): [string, string][] {
  return (given ?? []).map((each) => {
    const [, name, value] = pattern.exec(each) ?? [];
    if (name === undefined || value === undefined)
      throw new Error(`expected ${usage}, got '${each}'`);
    return [name, value];
  });
}
