/** Runs the worker processes, and restarts those that it was asked to kill. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { DemoError } from '@ds/demo';
import type { WorkerReport, WorkerView } from './view-model.ts';

/** Long enough for the outage to show on the page. */
const RESTART_AFTER_MS = 1_000;
const PROGRAM = fileURLToPath(new URL('./worker.js', import.meta.url));

export class WorkerProcess {
  readonly name: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #onFailure: (error: Error) => void;
  #child: ChildProcess | undefined;
  #report: WorkerReport | undefined;
  #restart: NodeJS.Timeout | undefined;
  #kills = 0;
  #isClosed = false;

  /** @param onFailure called if the process exits without having been killed */
  constructor(name: string, env: NodeJS.ProcessEnv, onFailure: (error: Error) => void) {
    this.name = name;
    this.#env = { ...process.env, ...env };
    this.#onFailure = onFailure;
    this.#start();
  }

  #start(): void {
    // A separate process group, so that Ctrl-C reaches only the demo.
    const child = fork(PROGRAM, { env: this.#env, detached: true });
    this.#child = child;
    child.on('message', (report) => {
      if (!child.killed) this.#report = report as WorkerReport;
    });
    child.once('exit', (code, signal) => {
      this.#child = this.#report = undefined;
      if (this.#isClosed) return;
      if (signal === 'SIGKILL') this.#restart = setTimeout(() => this.#start(), RESTART_AFTER_MS);
      else this.#onFailure(new DemoError(`${this.name} exited with ${code ?? signal}.`));
    });
  }

  view(): WorkerView {
    const { partitions = [], leases = [] } = this.#report ?? {};
    const isRunning = this.#report !== undefined;
    return { name: this.name, isRunning, kills: this.#kills, partitions, leases };
  }

  /** Sends SIGKILL, unless the process is down or still starting. */
  kill(): void {
    if (this.#report === undefined) return;
    this.#report = undefined;
    this.#kills += 1;
    this.#child?.kill('SIGKILL');
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#restart);
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit');
  }
}
