/** `--batch`: runs the jobs of jobs.ts over all flights, and compares their output with DuckDB's. */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DemoError, freePorts, type Terminal } from '@ds/demo';
import { runDataset } from '@ds/streams/batch';
import { openWebSocketTransport } from '@ds/transport-ws';
import { expectedOutputs, INPUTS } from './oracle.ts';
import type { Orders, Report } from './program.ts';

const HEAP_MB = 128;
const SPEED_ROUNDS = Math.max(1, Number.parseInt(process.env.DS_ROUNDS ?? '', 10) || 3);
const WORKERS = ['a', 'b', 'c'];
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const JOB = pathOf('./batch-jobs.js');

/** Runs one export of the job file, and describes the run. */
type Runner = (exportName: string, output: string, signal: AbortSignal) => Promise<string>;

const RUNNERS: Readonly<Record<string, Runner>> = {
  local: onThreads,
  workers: onWorkers,
  spark: onSpark,
};

export async function checkBatch(mode: string, terminal: Terminal): Promise<{ faults: string[] }> {
  if (mode !== 'speed' && !Object.hasOwn(RUNNERS, mode)) {
    throw new DemoError(`--batch must be local, workers, spark or speed, got '${mode}'.`);
  }
  const directory = mkdtempSync(join(tmpdir(), 'ds-flights-'));
  try {
    const output = join(directory, 'output.jsonl');
    return await (mode === 'speed'
      ? measureSpeed(output, terminal)
      : compare(mode, output, terminal));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function compare(mode: string, output: string, { say, signal }: Terminal) {
  const faults: string[] = [];
  if (mode === 'spark') {
    const log = await onSpark('failing', output, signal).then(
      () => '',
      (error: Error) => error.message,
    );
    if (log.includes('a planted failure') && !existsSync(output))
      say('failing: fails, and publishes nothing.');
    else throw new DemoError(log || 'A failed stage did not fail the job.');
  }
  for (const [name, expected] of await expectedOutputs()) {
    const startedMs = performance.now();
    const description = await RUNNERS[mode]!(name, output, signal);
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
    const isEqual = readFileSync(output, 'utf8') === expected;
    const verdict = isEqual
      ? `${expected.split('\n').length - 1} rows equal`
      : 'the rows differ from';
    say(`${name}: ${verdict} DuckDB's; ${seconds} s, ${description}.`);
    if (!isEqual) faults.push(`${name} differs from DuckDB's answer`);
    rmSync(output);
  }
  return { faults };
}

/** Resolves with the child's first message. */
function start<Message>(
  orders: Orders,
  signal: AbortSignal,
  heapMb: number,
): { child: ChildProcess; message: Promise<Message> } {
  const execArgv = [`--max-old-space-size=${heapMb}`];
  const child = fork(pathOf('./batch-program.js'), [JSON.stringify(orders)], { execArgv, signal });
  const message = new Promise<Message>((resolve, reject) => {
    child.once('message', resolve).on('error', reject);
    child.once('close', (code, killedBy) =>
      reject(new Error(`a process ended with ${killedBy ?? code}`)),
    );
  });
  return { child, message };
}

async function report(orders: Orders, signal: AbortSignal, heapMb = HEAP_MB): Promise<Report> {
  const { child, message } = start<Report>(orders, signal, heapMb);
  return (await Promise.all([message, once(child, 'close')]))[0];
}

function runOrders(exportName: string, output: string, threads: number): Orders {
  return { role: 'run', options: { job: JOB, exportName, inputs: INPUTS, output, threads } };
}

async function onThreads(exportName: string, output: string, signal: AbortSignal): Promise<string> {
  const { spills, cpuSeconds, peakRssBytes } = await report(
    runOrders(exportName, output, 2),
    signal,
  );
  const rss = Math.round(peakRssBytes / 1e6);
  return `${cpuSeconds.toFixed(1)} s of CPU, 2 threads with heaps of ${HEAP_MB} MB, ${spills} spills, peak RSS ${rss} MB`;
}

async function onWorkers(exportName: string, output: string, signal: AbortSignal): Promise<string> {
  const key = randomBytes(32);
  const ports = await freePorts(WORKERS.length);
  const peers = Object.fromEntries(WORKERS.map((id, at) => [id, `ws://127.0.0.1:${ports[at]}`]));
  const workers = WORKERS.map((self) =>
    start({ role: 'worker', job: JOB, self, key: key.toString('hex'), peers }, signal, HEAP_MB),
  );
  try {
    await Promise.all(workers.map(({ message }) => message));
    await using transport = await openWebSocketTransport({ self: 'coordinator', peers, key });
    const { recomputed, retries } = await runDataset({
      job: JOB,
      exportName,
      inputs: INPUTS,
      output,
      transport,
      workers: WORKERS,
      signal,
      // By then, the worker holds output that later tasks need.
      onProgress: ({ tasksDone }) => tasksDone >= 8 && workers[1]!.child.kill('SIGKILL'),
    });
    if (recomputed === 0)
      throw new DemoError(`${exportName}: the killed worker had no output to lose.`);
    return `one of 3 workers killed, ${recomputed} tasks recomputed, ${retries} retried`;
  } finally {
    for (const { child } of workers) child.kill('SIGKILL');
  }
}

async function onSpark(exportName: string, output: string, signal: AbortSignal): Promise<string> {
  const settings = ['ui.enabled=false', 'driver.bindAddress=127.0.0.1', 'driver.host=127.0.0.1'];
  const command = [process.execPath, pathOf('./ds-batch.js')].map((word) => JSON.stringify(word));
  const child = spawn(
    'spark-submit',
    [
      ...['--master', 'local[2]', ...settings.flatMap((each) => ['--conf', `spark.${each}`])],
      ...[pathOf('../../../packages/streams/spark/launch.py'), JOB, '--export', exportName],
      ...Object.entries(INPUTS).flatMap(([name, file]) => ['--input', `${name}=${file}`]),
      ...['--output', output, '--partitions', '4', '--command', command.join(' ')],
    ],
    {
      env: { ...process.env, SPARK_LOCAL_IP: '127.0.0.1' },
      stdio: ['ignore', 'ignore', 'pipe'],
      signal,
    },
  );
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  const [code] = await once(child, 'close').catch((cause: Error) => {
    signal.throwIfAborted();
    throw new DemoError(
      `Cannot start spark-submit (${cause.message}): install pyspark and Java 17.`,
    );
  });
  if (code !== 0) throw new DemoError(`spark-submit ended with ${code}:\n${log}`);
  return 'on Spark';
}

/** Alternates fresh processes, and compares medians. */
async function measureSpeed(output: string, { say, signal }: Terminal) {
  const contenders: Record<string, () => Promise<Report>> = {
    'runBatch, decoded rows': () => report({ role: 'count', engine: 'runBatch' }, signal, 2_048),
    'dataset, decoded rows': () => report({ role: 'count', engine: 'dataset' }, signal, 2_048),
    'groupBy, 1 thread': () => report(runOrders('groupBy', output, 1), signal),
    'groupBy, 2 threads': () => report(runOrders('groupBy', output, 2), signal),
    'sortMerge, 1 thread': () => report(runOrders('sortMerge', output, 1), signal),
    'sortMerge, 2 threads': () => report(runOrders('sortMerge', output, 2), signal),
  };
  const startedMs = performance.now();
  await expectedOutputs();
  say(`DuckDB answers all four jobs in ${((performance.now() - startedMs) / 1_000).toFixed(2)} s.`);
  const reports = Object.keys(contenders).map((): Report[] => []);
  for (let round = 0; round < SPEED_ROUNDS; round += 1) {
    for (const [index, [name, run]] of Object.entries(contenders).entries()) {
      reports[index]!.push(await run());
      say(`Round ${round + 1}, ${name}: ${reports[index]![round]!.seconds.toFixed(2)} s.`);
    }
  }
  const rows = Object.keys(contenders).map((name, index) => {
    const all = reports[index]!.sort((a, b) => a.seconds - b.seconds);
    const { seconds, cpuSeconds, spills, rowsWritten } = all[Math.floor(SPEED_ROUNDS / 2)]!;
    const range = `${all[0]!.seconds.toFixed(2)} to ${all.at(-1)!.seconds.toFixed(2)}`;
    say(
      `${name}: ${seconds.toFixed(2)} s (${range}), ${cpuSeconds.toFixed(2)} s of CPU, ${spills} spills.`,
    );
    return { name, seconds, cpuSeconds, spills, rowsWritten };
  });
  const ratio = (a: number, b: number): string => (rows[a]!.seconds / rows[b]!.seconds).toFixed(2);
  say(`Spilling takes ${ratio(1, 0)} times as long as runBatch.`);
  say(
    `Two threads are ${ratio(2, 3)} times as fast as one in groupBy, and ${ratio(4, 5)} in sortMerge.`,
  );
  const agree = rows[0]!.rowsWritten === rows[1]!.rowsWritten;
  return { rows, faults: agree ? [] : ['runBatch and the dataset found different groups'] };
}
