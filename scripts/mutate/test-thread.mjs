// Owns one thread of worker.mjs, and ends it if a test hangs.
//
// A hang counts as the detection of a mutant, so a busy machine must not cause one. Elapsed time
// includes the wait for a processor, and is not used. A test hangs once it has either computed, or
// left its event loop idle, for several times as long as it took without a mutant.
import { Worker } from 'node:worker_threads';

const HANG_FACTOR = 5;
const HANG_MARGIN_MS = 1_000;
/** For loading a file, for the hooks of a suite, and for a test without a usual time. */
const DEFAULT_LIMIT_MS = 30_000;
const CHECK_EVERY_MS = 100;

/**
 * @typedef {{ id?: string, reason: string, isHang?: boolean, isCrash?: boolean }} Failure
 * @typedef {{ tests?: object[], coverage?: object, failure?: Failure }} Result
 */

export const hangLimitMs = (usualMs) => HANG_FACTOR * usualMs + HANG_MARGIN_MS;

export class TestThread {
  isAlive = true;
  isUsed = false;
  #worker = new Worker(new URL('./worker.mjs', import.meta.url), {
    execArgv: ['--conditions=@ds/source'],
    env: { ...process.env, DS_SEEDS: '0.1', DS_FIRST_SEED: '0' },
    resourceLimits: { maxYoungGenerationSizeMb: 96, maxOldGenerationSizeMb: 1024 },
  });
  #onCrash = () => {};

  constructor() {
    const crash = (reason) => {
      this.isAlive = false;
      this.#onCrash(reason);
    };
    this.#worker.on('error', (error) => crash(String(error?.stack ?? error)));
    this.#worker.on('exit', (code) => crash(`the thread exited with the code ${code}`));
  }

  /**
   * @param {{ file: string, ids?: string[], mutantId?: string, hitLimit?: number }} request
   * @param {Map<string, { timeSpentMs: number }>} [baseline] by id. Without it, nothing times out.
   * @returns {Promise<Result>}
   */
  async run(request, baseline) {
    let resolve;
    const promise = new Promise((given) => (resolve = given));
    let running = { id: undefined, ...this.#usage() };
    const onMessage = ({ type, id, result }) => {
      if (type === 'ended') resolve(result);
      else running = { id, ...this.#usage() };
    };
    const check = () => {
      const { id } = running;
      const usualMs = baseline.get(id)?.timeSpentMs;
      const limitMs = usualMs === undefined ? DEFAULT_LIMIT_MS : hangLimitMs(usualMs);
      const { cpuMs, idleMs } = this.#usage();
      if (Math.max(cpuMs - running.cpuMs, idleMs - running.idleMs) < limitMs) return;
      void this.close();
      resolve({ failure: { id, reason: `no end within ${Math.round(limitMs)} ms`, isHang: true } });
    };
    this.#onCrash = (reason) => resolve({ failure: { id: running.id, reason, isCrash: true } });
    const timer = baseline && setInterval(check, CHECK_EVERY_MS);
    this.#worker.on('message', onMessage).postMessage(request);
    this.isUsed = true;
    const result = await promise;
    clearInterval(timer);
    this.#worker.off('message', onMessage);
    return result;
  }

  async close() {
    this.isAlive = false;
    await this.#worker.terminate();
  }

  #usage() {
    const { user, system } = process.cpuUsage();
    const { idle } = this.#worker.performance.eventLoopUtilization();
    return { cpuMs: (user + system) / 1_000, idleMs: idle };
  }
}
