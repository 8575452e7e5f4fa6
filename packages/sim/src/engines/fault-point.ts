/**
 * One workload on one engine: one call to the disk fails, the machine crashes or goes on, the store
 * recovers, possibly with a second fault during the recovery, and its data is compared with what it
 * has promised.
 */
import type { DiskCall } from '../disk/disk-options.ts';
import type { Engine } from './engine.ts';
import { type FaultKind, faultKind, keepsCache, NO_FAULT } from './fault-kinds.ts';
import { copyOf, type DiskCopy, type FaultAt, Machine } from './machine.ts';
import { expectCorruptionReport, expectExplained, unexpected, Violation } from './oracle.ts';
import { DIRECTORY, Run, type WriteProgress } from './run.ts';
import { type Workload, workloadOf } from './workload.ts';

/** Where a fault is met: the workload's seed, one of its calls to the disk, and the fault. */
export interface FaultPoint extends FaultAt {
  readonly seed: number;
  /** Where the recovery meets a fault of its own; the first is one that ends with a power cut. */
  readonly again?: FaultAt;
}

/** After one recovery in so many, the workload continues and the store is opened once more. */
const CONTINUE_EVERY = 3;

/** A workload that meets faults, one after another, each from the beginning. */
export class FaultTrial {
  readonly #engine: Engine;
  readonly #workload: Workload;

  constructor(engine: Engine, seed: number) {
    this.#engine = engine;
    this.#workload = workloadOf(engine, seed);
  }

  /**
   * Its calls to the disk when nothing goes wrong.
   * @throws {Violation} unless the store holds everything afterwards
   */
  async calls(): Promise<readonly DiskCall[]> {
    const run = this.#begin();
    run.machine.record();
    await run.work();
    run.machine.heal();
    await recoverAndCheck(run, NO_FAULT, false);
    return run.machine.calls;
  }

  /** @throws {Violation} when the store breaks a promise */
  async inject(point: FaultAt): Promise<void> {
    const run = this.#begin();
    const kind = faultKind(point.fault);
    await runWithFault(run, point, () => run.work());
    const continues = (point.callIndex + this.#workload.seed) % CONTINUE_EVERY === 0;
    await recoverAndCheck(run, kind, continues || kind.showsLater === true);
  }

  /** The recovery that follows a point whose fate is a power cut. */
  async recoveryAfter(point: FaultAt): Promise<Recovery> {
    if (keepsCache(faultKind(point.fault))) {
      throw new RangeError(`after '${point.fault}' a cache is left, no mere disk`);
    }
    const run = this.#begin();
    await runWithFault(run, point, () => run.work());
    const copy = copyOf(run.machine.fileSystem, DIRECTORY);
    return new Recovery(this.#engine, this.#workload, copy, run.progress);
  }

  #begin(): Run {
    return new Run(this.#engine, new Machine(this.#workload.seed), this.#workload);
  }
}

/** A recovery that can be run again and again, each time with another fault. */
export class Recovery {
  readonly #engine: Engine;
  readonly #workload: Workload;
  readonly #copy: DiskCopy;
  readonly #progress: WriteProgress;

  constructor(engine: Engine, workload: Workload, copy: DiskCopy, promised: WriteProgress) {
    this.#engine = engine;
    this.#workload = workload;
    this.#copy = copy;
    this.#progress = promised;
  }

  /** Its calls to the disk when nothing goes wrong. */
  async calls(): Promise<readonly DiskCall[]> {
    const run = await this.#begin();
    run.machine.record();
    await openAndClose(run);
    return run.machine.calls;
  }

  /** @throws {Violation} when the store breaks a promise */
  async inject(point: FaultAt): Promise<void> {
    const run = await this.#begin();
    const kind = faultKind(point.fault);
    await runWithFault(run, point, () => openAndClose(run));
    await recoverAndCheck(run, kind, kind.showsLater === true);
  }

  async #begin(): Promise<Run> {
    const machine = await Machine.withCopy(this.#workload.seed, this.#copy);
    // When a recovery begins, the disk has at least the durable steps.
    const { durable, issued, refused } = this.#progress;
    const promised = { durable, visible: durable, issued, refused: new Set(refused) };
    return new Run(this.#engine, machine, this.#workload, promised);
  }
}

async function runWithFault(run: Run, point: FaultAt, work: () => Promise<void>): Promise<void> {
  const { machine } = run;
  const kind = faultKind(point.fault);
  machine.arm(point, run.workload.seed);
  await work().catch((error: unknown) => expectExplained(error, kind));
  if (!machine.wasInjected) throw new Violation('the run is over before it has come to this call');
  if (!machine.isDead) {
    try {
      await run.checkLive();
    } catch (error) {
      // The call that fails may be one of these reads' own.
      expectExplained(error, kind);
    }
  }
  await run.close();
  if (kind.staysFull) await openWhileFull(run, kind);
  machine.heal();
  machine.settle(kind);
}

/** Opening needs room. On a full disk it may fail, but it has to say so and change nothing. */
async function openWhileFull(run: Run, kind: FaultKind): Promise<void> {
  try {
    await openAndClose(run);
  } catch (error) {
    expectExplained(error, kind);
  }
  await run.close();
}

/** What a recovery finds is durable from then on. */
async function openAndClose(run: Run): Promise<void> {
  const { progress: promised } = run;
  const { durable, issued } = promised;
  const store = await run.open();
  const count = run.oracle.prefix(store, { atLeast: durable, atMost: issued });
  promised.durable = count;
  promised.visible = count;
  await store.close();
}

async function recoverAndCheck(run: Run, kind: FaultKind, continues: boolean): Promise<void> {
  const { progress: promised, workload, machine, oracle: judge } = run;
  const atLeast = keepsCache(kind) ? promised.visible : promised.durable;
  try {
    const store = await run.open();
    const count = judge.prefix(store, { atLeast, atMost: promised.issued });
    await run.verify();
    await run.checkCopy(kind);
    if (!continues) return;
    for (const [index, { batch }] of workload.steps.entries()) {
      if (index < count) continue;
      await store.write(batch);
      // Steps that were refused before the crash are written now.
      promised.refused.delete(index);
    }
    await store.sync();
    await run.verify();
    machine.cutPower();
    judge.exactly(await run.open(), workload.steps.length);
  } catch (error) {
    if (!kind.corrupts) throw unexpected(error);
    expectCorruptionReport(error);
  } finally {
    await run.close();
  }
}
