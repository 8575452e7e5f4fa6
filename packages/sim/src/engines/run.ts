/**
 * Runs a workload on a simulated machine, tracks which writes the store has acknowledged, and
 * checks that it retains them.
 */
import type { Batch, KeyValueStore, Snapshot } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { seededRandom } from '../kernel/random.ts';
import type { Engine, StoreCopy } from './engine.ts';
import type { FaultKind } from './fault-kinds.ts';
import type { Machine } from './machine.ts';
import {
  type Expected,
  expectCorruptionReport,
  expectStorageError,
  Oracle,
  stepsIn,
  unexpected,
  Violation,
} from './oracle.ts';
import { checkedStore } from './validators.ts';
import type { Step, StepAction, Workload } from './workload.ts';

export const DIRECTORY = 'data/store';
const COPY_DIRECTORY = 'data/copy';

/** The number of steps acknowledged as durable, acknowledged at all, and issued. */
export interface WriteProgress {
  durable: number;
  visible: number;
  issued: number;
  /** Steps that the store rejected because the disk was full. They must not become visible. */
  readonly refused: Set<number>;
}

export class Run {
  readonly machine: Machine;
  readonly workload: Workload;
  readonly progress: WriteProgress;
  readonly oracle: Oracle;
  store: KeyValueStore | undefined;
  readonly #engine: Engine;
  #pending: Promise<unknown>[] = [];
  #snapshot: { readonly reader: Snapshot; readonly count: number } | undefined;
  #copy: { readonly expected: Expected; readonly isDone: boolean } | undefined;

  constructor(engine: Engine, machine: Machine, workload: Workload, progress?: WriteProgress) {
    this.#engine = engine;
    this.machine = machine;
    this.workload = workload;
    this.progress = progress ?? { durable: 0, visible: 0, issued: 0, refused: new Set() };
    this.oracle = new Oracle(engine, workload, this.progress.refused);
  }

  async open(): Promise<KeyValueStore> {
    const { fileSystem } = this.machine;
    this.store = undefined;
    const context = { fileSystem, directory: DIRECTORY, seed: this.workload.seed };
    this.store = checkedStore(await this.#engine.open(context));
    return this.store;
  }

  /** Runs all steps and closes the store. Rejects with the error that ends the run early. */
  async work(): Promise<void> {
    await this.takeSteps();
    await this.#finish();
  }

  /** Runs all steps and leaves the store open. */
  async takeSteps(): Promise<void> {
    let store = await this.open();
    for (const [index, step] of this.workload.steps.entries()) {
      const { action } = step;
      if (action?.kind === 'reopen') {
        await this.#finish();
        store = await this.open();
      } else if (action !== undefined) await this.#act(store, action, index);
      this.progress.issued = index + 1;
      const written = this.#track(this.#write(store, step, index));
      if (step.waits) await written;
    }
  }

  /** Closes the store after a failure. Rejects with unexpected errors of unawaited calls. */
  async close(): Promise<void> {
    await this.#settle();
    await this.store?.close().catch(expectStorageError);
  }

  /**
   * Checks an open store: all acknowledged steps are visible, its snapshot is unchanged, and it
   * rejects writes if it has failed.
   */
  async checkLive(): Promise<void> {
    const { store, progress: promised } = this;
    if (store === undefined || store.status().state === 'closed') return;
    await this.#settle();
    this.oracle.prefix(store, { atLeast: promised.visible, atMost: promised.issued });
    this.#checkSnapshot();
    if (store.status().state === 'failed') await this.#checkRefusal(store);
  }

  /** Runs the engine's own integrity check. */
  async verify(): Promise<void> {
    if (this.store !== undefined) await this.#engine.verify?.(this.store);
  }

  /** Checks the backup: a complete one holds the store's data, and a partial one must not open. */
  async checkCopy({ corrupts: damages }: FaultKind): Promise<void> {
    const { copy: ability } = this.#engine;
    if (this.#copy === undefined || ability === undefined) return;
    const { expected, isDone } = this.#copy;
    const { fileSystem } = this.machine;
    try {
      const context = { fileSystem, directory: COPY_DIRECTORY, seed: this.workload.seed };
      const copy: StoreCopy = await ability.open(context);
      this.oracle.prefix(copy, expected);
      await ability.verify?.(copy);
      await copy.close();
    } catch (error) {
      if (isDone && !damages) throw unexpected(error);
      if (isDone) expectCorruptionReport(error);
      else expectStorageError(error);
    }
  }

  async #write(store: KeyValueStore, step: Step, index: number): Promise<void> {
    const { batch, writer } = step;
    const durable = step.durable;
    if (writer === undefined) await this.#writeBatch(store, batch, durable, index);
    else {
      const random = seededRandom(this.workload.seed, `writer ${index}`);
      await writer.write(store, batch, { durable, random });
    }
    this.#done(index + 1, durable || writer?.isDurable === true);
  }

  async #writeBatch(
    store: KeyValueStore,
    batch: Batch,
    durable: boolean,
    index: number,
  ): Promise<void> {
    try {
      await store.write(batch, { durable });
    } catch (error) {
      if (isResourceExhausted(error)) this.progress.refused.add(index);
      throw error;
    }
  }

  #done(count: number, durable: boolean): void {
    const { progress: promised } = this;
    promised.visible = Math.max(promised.visible, count);
    if (durable) promised.durable = Math.max(promised.durable, count);
  }

  async #act(store: KeyValueStore, step: StepAction, index: number): Promise<void> {
    if (step.kind === 'snapshot') {
      const reader = store.snapshot();
      this.#snapshot = { reader, count: stepsIn(reader) };
    } else if (step.kind === 'release') this.#releaseSnapshot();
    else if (step.kind === 'copy') await this.#takeCopy(store);
    else if (step.kind === 'other') {
      const random = seededRandom(this.workload.seed, `action ${index}`);
      this.#track(Promise.resolve(step.action.run(store, random)));
    }
  }

  async #takeCopy(store: KeyValueStore): Promise<void> {
    const expected = { atLeast: stepsIn(store), atMost: this.progress.issued };
    this.#copy = { expected, isDone: false };
    await this.#engine.copy?.make(store, COPY_DIRECTORY);
    this.#copy = { expected, isDone: true };
  }

  /** Awaits pending work and closes the store, which makes all steps durable. */
  async #finish(): Promise<void> {
    await Promise.all(this.#pending.splice(0));
    this.#releaseSnapshot();
    await this.store?.close();
    this.#done(this.progress.issued, true);
  }

  #releaseSnapshot(): void {
    this.#checkSnapshot();
    this.#snapshot?.reader.release();
    this.#snapshot = undefined;
  }

  #checkSnapshot(): void {
    if (this.#snapshot === undefined || this.store?.status().state === 'closed') return;
    this.oracle.exactly(this.#snapshot.reader, this.#snapshot.count);
  }

  async #checkRefusal(store: KeyValueStore): Promise<void> {
    const code = await store.write(this.workload.steps[0]?.batch ?? []).then(
      () => 'no error',
      (error: unknown) => expectStorageError(error).code,
    );
    if (code !== 'STORAGE_FAILED')
      throw new Violation(`a write to a failed store must throw STORAGE_FAILED, got ${code}`);
  }

  /** Tracks a promise that may never be awaited, so that its error is checked later. */
  #track<T>(promise: Promise<T>): Promise<T> {
    promise.catch(() => {});
    this.#pending.push(promise);
    return promise;
  }

  async #settle(): Promise<void> {
    for (const outcome of await Promise.allSettled(this.#pending.splice(0))) {
      if (outcome.status === 'rejected') expectStorageError(outcome.reason);
    }
  }
}
