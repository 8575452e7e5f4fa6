/** Worker thread entry point: loads the scenario and runs the seeds that it receives. */
import { parentPort, workerData } from 'node:worker_threads';
import { collectFailures, replayLine, type Scenario } from './runner/explore.ts';
import {
  type PlainFailure,
  plainError,
  plainFailure,
  type Report,
  type Task,
  type ThreadSettings,
} from './runner/thread-messages.ts';

const { scenario: url, command } = workerData as ThreadSettings;
const loaded = load();
// If the module fails to load, the first seed reports it.
loaded.catch(() => {});

function report(message: Report): void {
  parentPort?.postMessage(message);
}

async function load(): Promise<Scenario<unknown>> {
  const module = (await import(url)) as { scenario?: unknown };
  if (typeof module.scenario !== 'function') {
    throw new TypeError(`${url} exports no function named scenario`);
  }
  return module.scenario as Scenario<unknown>;
}

async function run({ seed, shrinkRuns }: Task): Promise<Report> {
  const scenario = await loaded;
  let result: unknown;
  const { failures } = await collectFailures({
    scenario: (...args) => {
      report({ kind: 'called' });
      return scenario(...args);
    },
    seeds: 1,
    firstSeed: seed,
    shrinkRuns,
    ...(command !== undefined && { command }),
    onRun: (_seed, value) => (result = value),
  });
  const [failure] = failures;
  if (failure !== undefined) return { kind: 'failed', failure: plainFailure(failure) };
  return { kind: 'passed', result };
}

/** Builds the failure for a module that did not load or a result that cannot be cloned. */
function unsendableFailure(seed: number, error: unknown): PlainFailure {
  const replay = replayLine(seed, command);
  return { seed, error: plainError(error), replay, traceHash: undefined, shrunk: undefined };
}

parentPort?.on('message', async (task: Task) => {
  try {
    report(await run(task));
  } catch (error) {
    report({ kind: 'failed', failure: unsendableFailure(task.seed, error) });
  }
});
