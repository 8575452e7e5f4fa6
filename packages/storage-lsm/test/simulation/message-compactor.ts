/**
 * A store whose compactor is another simulated node. Jobs and events are messages that can be
 * delayed, lost, duplicated and reordered, and the worker node can crash.
 */
import { type NodeEnvironment, World } from '@ds/sim';
import { alteredFileSystem, alteredFiles } from '@ds/sim/engines';
import type { FileSystem } from '@ds/storage';
import {
  type CompactionJob,
  type Compactor,
  type CompactorEvent,
  type LsmStore,
  openLsmStore,
} from '../../src/index.ts';
import { runJob } from '../../src/job-runner.ts';
import { TINY } from '../tiny.ts';

type Message = CompactionJob | CompactorEvent;

export interface StoreNode {
  readonly store: LsmStore;
  readonly isDown: boolean;
}

/** Creates two nodes, `store` and `worker`, on a network that is faulty until healed. */
export function makeWorld(seed: number): World {
  const world = new World({
    seed,
    network: {
      loss: 0.1,
      duplicate: 0.3,
      reorder: 0.3,
      delay: { minMs: 0.1, meanMs: 20, maxMs: 600 },
    },
  });
  let disk: FileSystem | undefined;
  world.addNode('worker', ({ transport, boot }) => {
    const channel = transport.channel('merge', decode);
    const isAlive = (): boolean => {
      const worker = world.node('worker');
      return worker.boot === boot && worker.state === 'running';
    };
    channel.onMessage((from, message) => {
      if (disk === undefined || 'type' in message) return;
      const report = (event: CompactorEvent): void => {
        if (isAlive()) channel.send(from, event);
      };
      void runJob(message, { fileSystem: mortal(disk, isAlive), sliceBytes: 2048, report });
    });
  });
  world.addNode('store', async (environment): Promise<LsmStore> => {
    disk = environment.fileSystem;
    return openLsmStore({
      ...TINY,
      directory: 'data/store',
      fileSystem: environment.fileSystem,
      compactor: messageCompactor(environment),
      compactorTimeoutMs: 400,
    });
  });
  return world;
}

function messageCompactor({ transport, clock }: NodeEnvironment): Compactor {
  const channel = transport.channel('merge', decode);
  return {
    clock,
    listen(listener) {
      channel.onMessage((_, message) => {
        if ('type' in message) listener(message);
      });
    },
    run(job) {
      channel.send('worker', job);
    },
    cancel() {
      // The worker is not notified, so its result arrives late.
    },
    close: async () => {},
  };
}

/** Passes messages through unchecked, because the engine must validate them itself. */
function decode(plain: unknown): Message {
  return plain as Message;
}

/** A file system whose pending syncs never resolve after the worker has died. */
function mortal(inner: FileSystem, isAlive: () => boolean): FileSystem {
  const unlessDead = async (synced: Promise<void>): Promise<void> => {
    await synced;
    if (!isAlive()) await new Promise(() => {});
  };
  const files = alteredFiles(inner, (file) => ({ datasync: () => unlessDead(file.datasync()) }));
  return alteredFileSystem(files, {
    syncDirectory: (directory) => unlessDead(inner.syncDirectory(directory)),
  });
}
