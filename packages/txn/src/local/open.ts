/** Transactions on one `KeyValueStore`. */
import { checkOptions, keyValueStore, required, withByteStore } from '@ds/internal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import type { Backend } from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { LockWaits } from '../locks/lock-waits.ts';
import { COMMON_FIELDS, settingsOf } from '../options.ts';
import { Runner } from '../retry-loop.ts';
import { ConflictGraph } from '../ssi-conflict-graph.ts';
import { StartQueue } from '../start-queue.ts';
import type { Encoding, LocalOptions, LocalTransactions } from '../transactions.ts';
import { CommitPipeline } from './commit-pipeline.ts';
import { type Engine, LocalAttempt } from './local-attempt.ts';
import { Versions } from './mvcc.ts';

/** The stores with open transactions. Global, so that the ESM and CommonJS builds share it. */
function claimedStores(): WeakSet<KeyValueStore> {
  const host = globalThis as Record<symbol, WeakSet<KeyValueStore> | undefined>;
  const name = Symbol.for('@ds/txn/stores');
  host[name] ??= new WeakSet();
  return host[name];
}

function newEngine(store: KeyValueStore, queue: StartQueue): Engine {
  const versions = new Versions(store);
  const pipeline = new CommitPipeline(store, versions, queue);
  return { store, versions, pipeline, graph: new ConflictGraph(), locks: new LockWaits() };
}

export async function openLocal<E extends Encoding>(
  given: WithTypedView<LocalOptions<E>>,
): Promise<LocalTransactions<E>> {
  const options = withByteStore(
    checkOptions<WithTypedView<LocalOptions<Encoding>>>('openTransactions', given, {
      store: required(keyValueStore('sync')),
      ...COMMON_FIELDS,
    }),
  );
  const { store } = options;
  const claimed = claimedStores();
  if (claimed.has(store)) {
    throw new TxnError(
      'TXN_FOREIGN_WRITE',
      'the store already has open transactions; share that object, or close it first',
    );
  }
  claimed.add(store);
  try {
    // Values read from the store count as durable.
    await store.sync();
  } catch (error) {
    claimed.delete(store);
    throw error;
  }

  const queue = new StartQueue();
  let engine = newEngine(store, queue);
  /** After a full disk, new attempts start from the store. Those of the old engine all fail. */
  const current = (): Engine => {
    const { isReplaceable, syncs } = engine.pipeline;
    if (isReplaceable) {
      engine = newEngine(store, queue);
      engine.pipeline.syncs = syncs;
    }
    return engine;
  };
  const backend: Backend = {
    maxKeyBytes: store.maxKeyBytes,
    maxValueBytes: store.maxValueBytes,
    concurrentCalls: false,
    begin: (context) => new LocalAttempt(current(), context),
  };
  const runner = new Runner(settingsOf(options), backend, queue);
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closing ??= runner
      .close()
      .then(() => engine.pipeline.drain())
      .then(() => void claimed.delete(store));
    return closing;
  };
  return {
    run: (body, runOptions) => runner.run(body, runOptions),
    serial: (body, serialOptions) => runner.serial(body, serialOptions),
    status() {
      const status = runner.status();
      const { pipeline, versions, graph, locks } = current();
      return {
        ...status,
        state: status.state === 'open' && pipeline.failure ? 'failed' : status.state,
        syncs: pipeline.syncs,
        versionedKeys: versions.size,
        graphNodes: graph.size,
        lockOwners: locks.size,
      };
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
