/**
 * Decides which task runs where, and what must be computed again after a failure. It has no
 * timers, promises or I/O.
 *
 * Nothing is replicated. Instead, the scheduler walks the lineage back from the result, and runs
 * each task whose output is needed and missing, whether it has never run or its worker was lost
 * (Zaharia et al., "Resilient Distributed Datasets", 2012, section 5.1).
 *
 * Invariants:
 * 1. A task has at most one accepted output, so no row is counted twice.
 * 2. All accepted outputs derive from the same version of each earlier output. A function that is
 *    not deterministic may send a row to another partition when its task is recomputed, and mixing
 *    the two versions would lose or repeat that row. If the checksum of a recomputed output
 *    differs, everything that derives from it is therefore computed again.
 */

import { countWhile } from '@ds/internal';
import { StreamsError } from '../errors.ts';
import type { PlacedSplit } from './formats/input.ts';
import { broadcastsOf, type Plan } from './plan.ts';
import type { Location, Segment } from './segments.ts';
import { errorOf, type Outcome, type Task, type TaskOutput } from './task.ts';

/**
 * A session: one worker's participation in a run, from when it joins until it is lost. When a
 * session is lost, so is the output of all tasks that ran in it.
 */
export interface SessionInfo {
  readonly worker: string;
  readonly id: string;
  /** How many tasks it runs concurrently. */
  readonly slots: number;
}

export interface JobSpec {
  readonly plan: Plan;
  readonly exportName: string;
  /** The splits of each stage that reads an input. */
  readonly splits: ReadonlyMap<number, readonly PlacedSplit[]>;
  readonly partitions: number;
  readonly memoryBytes: number;
  readonly maxAttempts: number;
}

interface TaskState {
  readonly stage: number;
  readonly index: number;
  readonly placed: PlacedSplit | undefined;
  /** The workers on which it failed, or which lost its output. */
  readonly avoided: Set<string>;
  failures: number;
  /**
   * The number of blocks that earlier stages have written for this task's partition so far. It is
   * used only to estimate the task's cost.
   */
  inputBlocks: number;
  /** The attempt whose outcome counts. */
  attempt: number | undefined;
  /** The version that later stages have read. It is remembered when its data is lost. */
  output: TaskOutput | undefined;
  /** Where that output is, unless it was lost. */
  location: Location | undefined;
}

interface SessionState extends SessionInfo {
  /** The running attempts, including those that no longer count. */
  readonly running: Map<number, TaskState>;
  /** Earlier attempts may have been given outputs of this session that have since been dropped. */
  firstValidAttempt: number;
}

export class Scheduler {
  /** Attempts that failed or whose worker was lost. */
  retries = 0;
  /** Tasks that finished more than once. */
  recomputed = 0;
  /** Attempts that ran on a node that stores their split. */
  localTasks = 0;
  readonly #job: JobSpec;
  readonly #tasks: TaskState[][];
  /**
   * Caches the tasks of each stage in the order in which to start them. That order depends on the
   * sizes of their inputs, so it is computed again when those change.
   */
  readonly #startOrder = new Map<number, TaskState[]>();
  /** For each stage, the stages whose output it reads. */
  readonly #dependencies: number[][];
  readonly #sessions = new Map<string, SessionState>();
  #nextAttempt = 0;

  constructor(job: JobSpec) {
    const { stages } = job.plan;
    this.#job = job;
    this.#dependencies = stages.map((stage) => [...stage.parents, ...broadcastsOf(stage)]);
    this.#tasks = stages.map((_, stage) => {
      const splits = job.splits.get(stage);
      const length = splits?.length ?? job.partitions;
      return Array.from({ length }, (_, index) => ({
        stage,
        index,
        placed: splits?.[index],
        avoided: new Set<string>(),
        failures: 0,
        inputBlocks: 0,
        attempt: undefined,
        output: undefined,
        location: undefined,
      }));
    });
  }

  join({ worker, id, slots }: SessionInfo): void {
    this.#sessions.set(id, { worker, id, slots, running: new Map(), firstValidAttempt: 0 });
  }

  /** @throws {StreamsError} if a task of this session has used its last attempt */
  leave(id: string): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    this.#sessions.delete(id);
    this.dropOutputs(id);
    for (const [attempt, task] of session.running) {
      if (task.attempt !== attempt) continue;
      task.attempt = undefined;
      this.#fail(task, session.worker, 'the worker stopped responding');
    }
  }

  /** Forgets the data of a session. Where one segment is lost, the others usually are. */
  dropOutputs(id: string): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.firstValidAttempt = this.#nextAttempt;
    for (const task of this.#tasks.flat()) {
      if (task.location?.session !== id) continue;
      task.avoided.add(task.location.worker);
      task.location = undefined;
    }
  }

  /** Starts attempts in the free slots: first those near their data, and then any. */
  assign(): Task[] {
    const sessions = [...this.#sessions.values()];
    const isFree = ({ running, slots }: SessionState): boolean => running.size < slots;
    const started: Task[] = [];
    if (!sessions.some(isFree)) return started;
    const ready = this.#neededStages().filter((stage) =>
      this.#dependencies[stage]!.every((each) => this.#isComplete(each)),
    );
    for (const mustBeLocal of [true, false]) {
      for (const stage of ready) {
        for (const task of this.#inStartOrder(stage)) {
          if (!isWaiting(task) || (mustBeLocal && !task.placed?.nodes.length)) continue;
          // A worker that fails quickly is always free, and would use up all attempts.
          const untried = sessions.filter(({ worker }) => !task.avoided.has(worker));
          const [session] = (untried.length > 0 ? untried : sessions)
            .filter((each) => isFree(each) && (!mustBeLocal || isLocal(task, each)))
            .sort((a, b) => a.running.size / a.slots - b.running.size / b.slots);
          if (session === undefined) continue;
          started.push(this.#start(task, session));
          if (!sessions.some(isFree)) return started;
        }
      }
    }
    return started;
  }

  /** @throws {StreamsError} if the job has failed */
  settle({ worker, session, attempt }: Location, outcome: Outcome): void {
    const running = this.#sessions.get(session)?.running;
    const task = running?.get(attempt);
    running?.delete(attempt);
    if (task?.attempt !== attempt) return;
    task.attempt = undefined;
    if (outcome.kind === 'done') {
      if (task.output === undefined) this.#countBlocks(task.stage, outcome);
      else this.recomputed += 1;
      if (task.output !== undefined && task.output.digest !== outcome.digest) {
        this.invalidateDescendants(task.stage);
      }
      // Group the runs by partition. The sort is stable, so each partition's runs stay in the order
      // in which the task wrote them.
      task.output = {
        ...outcome,
        runs: outcome.runs.toSorted((a, b) => a.partition - b.partition),
      };
      task.location = { worker, session, attempt };
      return;
    }
    if (outcome.code !== null) throw errorOf(outcome);
    if (outcome.lostSession !== null) {
      const holder = this.#sessions.get(outcome.lostSession);
      // The loss is already known, and is no fault of this task.
      if (holder === undefined || attempt < holder.firstValidAttempt) return;
      this.dropOutputs(holder.id);
    }
    this.#fail(task, worker, outcome.message);
  }

  /** See invariant 2. */
  invalidateDescendants(changed: number): void {
    const invalid = new Set([changed]);
    for (const [stage, dependencies] of this.#dependencies.entries()) {
      if (!dependencies.some((each) => invalid.has(each))) continue;
      invalid.add(stage);
      for (const task of this.#tasks[stage]!) {
        task.attempt = undefined;
        task.output = undefined;
        task.location = undefined;
      }
    }
  }

  /** The segments of the result in order, once all of them exist. */
  result(): Segment[] | undefined {
    const last = this.#tasks.length - 1;
    return this.#isComplete(last) ? this.#runs(last, 0) : undefined;
  }

  status(): { stage: string; tasks: number; tasksDone: number; workers: number } {
    const { stages } = this.#job.plan;
    const missing = this.#neededStages().flatMap((stage) =>
      this.#tasks[stage]!.filter(({ location }) => location === undefined),
    );
    const tasks = this.#tasks.reduce((sum, { length }) => sum + length, 0);
    const stage = stages[missing[0]?.stage ?? stages.length - 1]!.name;
    return { stage, tasks, tasksDone: tasks - missing.length, workers: this.#sessions.size };
  }

  /** The latest output of each task that has finished, by stage. */
  outputs(): TaskOutput[][] {
    return this.#tasks.map((tasks) => tasks.flatMap(({ output }) => output ?? []));
  }

  /** The stages whose output the result still needs, in order. */
  #neededStages(): number[] {
    const needed = new Set([this.#tasks.length - 1]);
    for (let stage = this.#tasks.length - 1; stage >= 0; stage -= 1) {
      // A running task may already have read the data that was lost.
      if (!needed.has(stage) || !this.#tasks[stage]!.some(isWaiting)) continue;
      for (const dependency of this.#dependencies[stage]!) needed.add(dependency);
    }
    return [...needed].sort((a, b) => a - b);
  }

  #isComplete(stage: number): boolean {
    return this.#tasks[stage]!.every(({ location }) => location);
  }

  /**
   * Returns the tasks of a stage, largest first. If a large task started last, the other workers
   * would sit idle while it finished.
   */
  #inStartOrder(stage: number): TaskState[] {
    const tasks =
      this.#startOrder.get(stage) ??
      this.#tasks[stage]!.toSorted((a, b) => b.inputBlocks - a.inputBlocks);
    this.#startOrder.set(stage, tasks);
    return tasks;
  }

  #countBlocks(writer: number, { runs }: TaskOutput): void {
    for (const [stage, { parents }] of this.#job.plan.stages.entries()) {
      if (!parents.includes(writer)) continue;
      this.#startOrder.delete(stage);
      for (const { partition, count } of runs) {
        const reader = this.#tasks[stage]![partition];
        if (reader !== undefined) reader.inputBlocks += count;
      }
    }
  }

  #start(task: TaskState, session: SessionState): Task {
    const { plan, exportName, partitions, memoryBytes } = this.#job;
    const stage = plan.stages[task.stage]!;
    const attempt = this.#nextAttempt++;
    task.attempt = attempt;
    session.running.set(attempt, task);
    if (isLocal(task, session)) this.localTasks += 1;
    // All runs of a sort are stored as partition 0. Every task of the sort reads them, and takes
    // only its own range of keys.
    const read = stage.source.kind === 'sort' ? 0 : task.index;
    return {
      worker: session.worker,
      session: session.id,
      attempt,
      exportName,
      fingerprint: plan.fingerprint,
      stage: task.stage,
      partitions,
      memoryBytes,
      fileChecksum: plan.fileChecksum,
      partition: task.index,
      split: task.placed?.split ?? null,
      runs: stage.parents.flatMap((parent) => this.#runs(parent, read)),
      broadcasts: broadcastsOf(stage).map((right) => this.#runs(right, 0)),
    };
  }

  /**
   * Returns the runs that a stage wrote for one partition. They are ordered by the index of the
   * task that wrote them, not by when it finished, so that the order of rows is the same in every
   * run.
   */
  #runs(stage: number, partition: number): Segment[] {
    const segments: Segment[] = [];
    for (const { output, location } of this.#tasks[stage]!) {
      const { runs } = output!;
      const { worker, session, attempt } = location!;
      let at = countWhile(runs, (run) => run.partition < partition);
      for (; runs[at]?.partition === partition; at += 1) {
        const { first, count } = runs[at]!;
        segments.push({ worker, session, attempt, first, count });
      }
    }
    return segments;
  }

  #fail(task: TaskState, worker: string, problem: string): void {
    this.retries += 1;
    task.failures += 1;
    task.avoided.add(worker);
    if (task.failures < this.#job.maxAttempts) return;
    const { name } = this.#job.plan.stages[task.stage]!;
    throw new StreamsError(
      'STREAMS_TASK_FAILED',
      `task ${task.index} of the stage '${name}' failed ${task.failures} times, last on worker ` +
        `'${worker}': ${problem}`,
    );
  }
}

function isWaiting({ attempt, location }: TaskState): boolean {
  return attempt === undefined && location === undefined;
}

function isLocal({ placed }: TaskState, { worker }: SessionInfo): boolean {
  return placed?.nodes.includes(worker) ?? false;
}
