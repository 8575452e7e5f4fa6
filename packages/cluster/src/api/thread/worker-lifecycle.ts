/** Starts and ends the member's thread, and keeps the latest state that it has published. */
import type { MessagePort, Worker } from 'node:worker_threads';
import { messageOf } from '@ds/internal';
import { ClusterError } from '../../errors.ts';
import { Calls } from './cross-thread-calls.ts';
import type { MemberState, Ports } from './thread-protocol.ts';

/** Not imported, because some bundlers rewrite or reject a `new Worker` that they recognize. */
const threads = (): typeof import('node:worker_threads') =>
  process.getBuiltinModule('node:worker_threads');

const BUNDLE_ADVICE =
  "The thread's program is a file of @ds/cluster, so a bundle must keep that package external";

/**
 * Node allocates a buffer for every read of a socket. In a larger young generation, those can pile up
 * between two minor collections until they start a full one.
 */
const YOUNG_GENERATION_MB = 48;

export class MemberThread {
  /** This side's ends. */
  readonly ports: Ports;
  readonly calls: Calls;
  /** The cause of an unexpected exit of the thread. */
  failure: ClusterError | undefined;
  onFailure: (failure: ClusterError) => void = () => {};
  readonly #worker: Worker;
  #state: MemberState | undefined;
  #isEnding = false;

  constructor() {
    const { MessageChannel, Worker } = threads();
    const program = programToRun();
    const channels = [1, 2, 3, 4].map(() => new MessageChannel());
    const transferList = channels.map(({ port2 }) => port2);
    this.#worker = new Worker(program, {
      eval: typeof program === 'string',
      workerData: named(transferList),
      transferList,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    this.ports = named(channels.map(({ port1 }) => port1));
    this.calls = new Calls(this.ports.calls);
    this.ports.state.on('message', (state: MemberState) => (this.#state = state));
    let cause: unknown;
    this.#worker.on('error', (error) => (cause = error));
    this.#worker.once('exit', (code) => {
      if (!this.#isEnding) this.#fail(cause ?? new Error(`it exited with code ${code}`));
    });
  }

  /** Defined once the member is open. It takes what has arrived, so it is fresh after a block too. */
  get state(): MemberState {
    for (;;) {
      const received = threads().receiveMessageOnPort(this.ports.state);
      if (received === undefined) return this.#state!;
      this.#state = received.message;
    }
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#state = this.state;
    this.calls.end(new ClusterError('CLUSTER_CLOSED', 'the cluster was closed in this process'));
    await this.#worker.terminate();
    for (const port of Object.values(this.ports)) port.close();
  }

  #fail(cause: unknown): void {
    const isMissing = this.#state === undefined && isMissingModule(cause);
    const remedy = isMissing ? BUNDLE_ADVICE : 'Open the cluster again, or restart the process';
    const message = `the member's thread has crashed: ${messageOf(cause)}. ${remedy}`;
    this.failure = new ClusterError('CLUSTER_CLOSED', message, { cause });
    this.calls.end(this.failure);
    this.onFailure(this.failure);
  }
}

/** Bun and Deno pass on only the message of a thread's error. */
function isMissingModule(error: unknown): boolean {
  const isWorded = /Cannot find module|Module not found/.test(messageOf(error));
  return isWorded || Object(error).code === 'ERR_MODULE_NOT_FOUND';
}

function named([calls, client, transport, state]: readonly MessagePort[]): Ports {
  return { calls: calls!, client: client!, transport: transport!, state: state! };
}

/** A file or a script. Bundlers would take `new URL` with a literal for an asset, so there is none. */
function programToRun(): URL | string {
  const here: string | undefined = import.meta.url;
  if (!here) throw new TypeError(`openCluster: thread cannot be used here. ${BUNDLE_ADVICE}`);
  // Sources need the hooks of --import, which Node does not load for a script.
  if (here.endsWith('.ts'))
    return new URL(here.replace(/api[/]thread[/][^/]*$/, 'member-worker.ts'));
  // A thread inherits the flags of this process, and with --input-type it may not start a file.
  return `import(${JSON.stringify(here.replace(/[^/]*$/, 'member-worker.js'))})`;
}
