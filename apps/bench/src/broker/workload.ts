/** The load of every contender: producers and a worker with 64 jobs in flight each. */
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { type Measurements, runContender } from '../contender.ts';
import type { RowNames } from './names.ts';

export const IN_FLIGHT = 64;
/** Producers pause at this many unprocessed jobs, so that both sides run for the entire window. */
const MAX_BACKLOG = 1_024;
const DRAIN_TIMEOUT_MS = 30_000;

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { folder: text, seconds: text, backlog: text } });

export const FOLDER: string = values.folder ?? '';

export function setting(name: 'seconds' | 'backlog'): number {
  const value = Number(values[name]);
  if (value > 0 && Number.isFinite(value)) return value;
  throw new RangeError(`--${name} must be a positive number, got '${values[name]}'`);
}

export interface JobData {
  readonly text: string;
}

/** 100 bytes as JSON. The padding compresses well, which matters only to the disk usage. */
export const jobData = (n: number): JobData => ({ text: String(n).padEnd(89, ' payload') });

export interface Subject {
  /** Resolves when the job is durable. */
  add(data: JobData): Promise<unknown>;
  addMany(data: JobData[]): Promise<unknown>;
  /** Starts a worker that calls `handler` for each job. */
  work(handler: () => Promise<void>): void;
  /** The number of jobs whose acknowledgement is durable. */
  acknowledged(): number | Promise<number>;
}

/** Whether `--rows` selects any of these rows, so that a server starts only if it is needed. */
export function isSelected({ single, bulk }: RowNames): boolean {
  const prefixes = (process.env.DS_BENCH_ROWS ?? '').split(',');
  return prefixes.some((prefix) => single.startsWith(prefix) || bulk.startsWith(prefix));
}

export function measurements(names: RowNames, subject: Subject): Measurements {
  let [added, handled] = [0, 0];
  const paused: (() => void)[] = [];
  subject.work(async () => {
    handled += 1;
    if (added - handled <= MAX_BACKLOG / 2) for (const resume of paused.splice(0)) resume();
  });
  const next = (): JobData => jobData(added++);
  const perSecond = async (durationMs: number, producers: number, add: () => Promise<unknown>) => {
    const [startMs, before] = [performance.now(), added];
    const produce = async (): Promise<void> => {
      while (performance.now() - startMs < durationMs) {
        if (added - handled < MAX_BACKLOG) await add();
        else await new Promise<void>((resume) => paused.push(resume));
      }
    };
    await Promise.all(Array.from({ length: producers }, produce));
    while (handled < added || (await subject.acknowledged()) < added) {
      if (performance.now() - startMs > durationMs + DRAIN_TIMEOUT_MS) {
        throw new Error(`${await subject.acknowledged()} of ${added} jobs were acknowledged`);
      }
      await setTimeout(1);
    }
    if (handled !== added) throw new Error(`${added} jobs were delivered ${handled} times`);
    return (added - before) / ((performance.now() - startMs) / 1_000);
  };
  return {
    [names.single]: (durationMs) => perSecond(durationMs, IN_FLIGHT, () => subject.add(next())),
    [names.bulk]: (durationMs) =>
      perSecond(durationMs, 1, () => subject.addMany(Array.from({ length: IN_FLIGHT }, next))),
  };
}

export function measure(about: Omit<RoundReport, 'figures'>, all: Measurements): Promise<void> {
  const durationMs = setting('seconds') * 1_000;
  return runContender(about, all, { warmUpMs: durationMs * 0.3, durationMs });
}
