// Runs a package's test/soak.ts in several processes, each on its own share of consecutive seeds.
// They are processes and not threads, because the engines' soaks measure the memory of their process.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { Stop } from '../setup/stop.mjs';
import { bundle } from './load-run.mjs';
import { sumOf } from './timed-soak.mjs';

const WORKER = new URL('./soak-worker.mjs', import.meta.url);

/** V8's default heap sizes make a long soak slower. */
const HEAP_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  '--external-memory-accounted-in-global-limit',
];

/** The workers whose result is awaited. */
const busy = new WeakSet();

/**
 * Returns an object like the module in `file`, whose `run` uses `count` processes.
 * @param {string} file
 * @param {boolean} dist
 * @param {number} count
 */
export async function startSoakWorkers(file, dist, count) {
  const { path, remove } = await bundle(file, dist, [exportingWorld(file)]);
  const execArgv = [...HEAP_FLAGS, ...process.execArgv];
  const workers = Array.from({ length: count }, () => fork(WORKER, [path, file], { execArgv }));

  async function close() {
    const running = workers.filter(({ exitCode, signalCode }) => (exitCode ?? signalCode) === null);
    const exits = running.map((worker) => once(worker, 'exit'));
    for (const worker of running) {
      // A simulation may not return to the event loop for hours. An idle worker exits by itself,
      // which lets a profiler write its file.
      if (busy.has(worker)) worker.kill('SIGKILL');
      else worker.disconnect();
    }
    await Promise.all(exits);
    await remove();
  }

  /**
   * @param {import('./timed-soak.mjs').SoakOptions & { progress(text: string): void }} options
   * @param {string | undefined} scenario
   */
  async function run({ firstSeed, seeds, signal, progress }, scenario) {
    const interrupt = () => {
      for (const worker of workers) worker.kill('SIGINT');
    };
    signal.addEventListener('abort', interrupt);
    const shares = sharesOf(firstSeed, seeds, count);
    const running = shares.map((share, nth) => {
      workers[nth].send({ ...share, scenario });
      const label = shares.length > 1 ? `worker ${nth + 1} of ${shares.length}: ` : '';
      return resultOf(workers[nth], (text) => progress(label + text));
    });
    try {
      return sumOf(await Promise.all(running));
    } finally {
      signal.removeEventListener('abort', interrupt);
    }
  }

  try {
    const [scenarios] = await Promise.all(workers.map((worker) => resultOf(worker)));
    return { run, scenarios, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/**
 * Divides consecutive seeds into at most `count` shares, none of them empty.
 * @param {number} firstSeed
 * @param {number} seeds
 * @param {number} count
 * @returns {{ firstSeed: number, seeds: number }[]}
 */
export function sharesOf(firstSeed, seeds, count) {
  const startOf = (nth) => firstSeed + Math.floor((seeds * nth) / count);
  return Array.from({ length: count }, (_, nth) => ({
    firstSeed: startOf(nth),
    seeds: startOf(nth + 1) - startOf(nth),
  })).filter((share) => share.seeds > 0);
}

/** Waits for a worker's next result, and passes on its progress until then. */
function resultOf(worker, onProgress) {
  busy.add(worker);
  return new Promise((resolve, reject) => {
    function onExit(code, signal) {
      reject(new Stop(`A worker of the soak ended with ${signal ?? `the exit code ${code}`}.`));
    }
    function onMessage(message) {
      if ('progress' in message) return onProgress(message.progress);
      worker.off('message', onMessage).off('exit', onExit);
      busy.delete(worker);
      resolve(message.result);
    }
    worker.on('message', onMessage).once('exit', onExit);
  });
}

/** A plugin that exports the bundle's own copy of `World`, whose time the worker adds up. */
function exportingWorld(file) {
  return {
    name: 'export-world',
    async transform(code, id) {
      const isSoak = id === file.replaceAll('\\', '/');
      if (!isSoak || (await this.resolve('@ds/sim', id)) === null) return null;
      return `${code}\nexport { World as MeteredWorld } from '@ds/sim';\n`;
    },
  };
}
