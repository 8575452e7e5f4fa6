/** In-memory ports on a manual clock, whose timers inherit the async context as Node's do. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Clock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import type { Host } from '../short-lives/lives.ts';

/** A simulated member of a cluster cannot be given another. */
const DIRECTORY = 'cluster';

export interface ManualHost extends Host {
  /** Joins the network with a transport that the caller closes. */
  visit(id: string): Transport;
  /** Advances the time until `work` has settled. */
  drive<T>(work: T): Promise<Awaited<T>>;
  /** Closes what was passed to `own`, the latest first. */
  close(): Promise<void>;
}

/** What outlives a process. */
export class Machine {
  readonly fileSystem: MemoryFileSystem = new MemoryFileSystem();
  readonly stores: Map<string, MemoryStore> = new Map();
  readonly random: () => number = seededRandom(1);
  wallMs: number = Date.UTC(2027, 0);

  constructor() {
    this.fileSystem.mkdir(DIRECTORY);
  }
}

export function createHost(machine: Machine = new Machine()): ManualHost {
  const { stores, random, wallMs } = machine;
  const manual = new ManualClock({ wallMs });
  const clock: Clock = {
    now: () => manual.now(),
    monotonic: () => manual.monotonic(),
    setTimer: (delayMs, fire) => manual.setTimer(delayMs, AsyncLocalStorage.bind(fire)),
  };
  const fileSystem = Object.assign(machine.fileSystem, { clock });
  const network = new MemoryNetwork({ clock, latencyMs: 1 });
  const parts: { close(): unknown }[] = [];

  const host: ManualHost = {
    clock,
    random,
    disk: { fileSystem, directory: DIRECTORY },
    store: async (name = 'store') => stores.getOrInsertComputed(name, () => new MemoryStore()),
    join: (id) => host.own(network.join(id)),
    visit: (id) => network.join(id),
    own(part) {
      parts.unshift(part);
      return part;
    },
    async drive<T>(work: T): Promise<Awaited<T>> {
      let isSettled = false;
      void Promise.allSettled([work]).then(() => (isSettled = true));
      for (let steps = 0; !isSettled; steps += 1) await manual.run(steps < 20 ? 1 : steps);
      return await work;
    },
    async close() {
      for (const part of parts.splice(0)) await host.drive(part.close());
      machine.wallMs = manual.now();
      // The machine must not keep this process reachable.
      Reflect.deleteProperty(fileSystem, 'clock');
    },
  };
  return host;
}
