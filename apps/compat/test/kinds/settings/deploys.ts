/** Runs successive processes on the same stores in virtual time, each with its own options. */
import type { Clock } from '@ds/clock';
import { World } from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';

interface Part {
  close(): unknown;
}

/** What one process is given. The directory, the stores and the servers outlive it. */
export interface Host {
  readonly clock: Clock;
  readonly ports: { readonly clock: Clock; readonly random: () => number };
  readonly disk: { readonly fileSystem: FileSystem; readonly directory: string };
  store(name?: string): MemoryStore;
  join(id: string): Transport;
  /** Closes `part` when the process ends, before the parts that it opened earlier. */
  own<Owned extends Part>(part: Owned): Owned;
  /** Starts another node in the first process, and returns the same one in the later ones. */
  server<Server extends Part>(
    id: string,
    start: (transport: Transport) => Server | Promise<Server>,
  ): Promise<Server>;
}

/** Runs `work` as one process, and closes what it has opened. */
export type Deploy = <Result>(work: (host: Host) => Promise<Result>) => Promise<Result>;

const DAY_MS = 86_400_000;

export async function withDeploys(scenario: (deploy: Deploy) => Promise<void>): Promise<void> {
  const world = new World({ seed: 1 });
  let ended: Promise<void> | undefined;
  world.addNode('machine', async ({ clock, random, fileSystem }) => {
    const network = new MemoryNetwork({ clock, latencyMs: 1 });
    const stores = new Map<string, MemoryStore>();
    const servers = new Map<string, Part>();
    const parts: Part[] = [];
    const host: Host = {
      clock,
      ports: { clock, random },
      // A simulated member of a cluster cannot be given another directory.
      disk: { fileSystem: Object.assign(fileSystem, { clock }), directory: 'cluster' },
      store: (name = 'store') => stores.getOrInsertComputed(name, () => new MemoryStore()),
      join: (id) => host.own(network.join(id)),
      own(part) {
        parts.unshift(part);
        return part;
      },
      async server(id, start) {
        if (!servers.has(id)) servers.set(id, await start(network.join(id)));
        return servers.get(id) as never;
      },
    };

    const running = scenario(async (work) => {
      try {
        return await work(host);
      } finally {
        for (const part of parts.splice(0)) await part.close();
      }
    });
    await running.catch(() => {});
    for (const server of servers.values()) await server.close();
    ended = running;
  });

  await world.runUntil(() => ended !== undefined, { withinMs: DAY_MS });
  await world.close();
  await ended;
}
