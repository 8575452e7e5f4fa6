/**
 * Mutation tests of the write-behind queue. The simulation must detect each bug from the
 * observations of callers and the database alone.
 */
import { type CaughtBug, findPlantedBug, SimulationError, type SoakOptions } from '@ds/sim';
import { ChangeLog } from '../src/write-behind/log.ts';
import { type Queued, WriteQueue } from '../src/write-behind/queue.ts';
import { runWriteBehind } from './simulation/write-behind-scenario.ts';

type AnyLog = ChangeLog<unknown, unknown>;
type AnyQueue = WriteQueue<unknown, unknown>;

interface Bug {
  readonly name: string;
  readonly log?: (sound: AnyLog) => Partial<AnyLog>;
  readonly queue?: (sound: AnyQueue) => Partial<AnyQueue>;
}

export const WRITE_BEHIND_BUGS: readonly Bug[] = [
  {
    name: 'a change is acknowledged before its record is on disk',
    log: (sound) => ({
      append(change) {
        sound.append.call(this, change).catch(() => {});
        return Promise.resolve();
      },
    }),
  },
  {
    name: 'a failed batch overwrites later changes',
    queue: (sound) => ({
      fail() {
        const failed = this.begin!(0);
        const replaced = failed.map((change) => sound.add.call(this, change));
        sound.succeed.call(this);
        return replaced.filter((change) => change !== undefined);
      },
    }),
  },
  {
    name: 'a failed batch is not retried',
    queue: (sound) => ({
      fail() {
        const failed = this.begin!(0);
        sound.succeed.call(this);
        return failed;
      },
    }),
  },
  {
    name: 'readers do not see changes in flight',
    queue: (sound) => ({
      latest(key) {
        const writing = this.begin!(0);
        const change = sound.latest.call(this, key);
        return change === undefined || writing.includes(change) ? undefined : change;
      },
    }),
  },
  {
    name: 'after a crash the oldest change of a key counts',
    log: (sound) => ({
      *read(): Generator<Queued<unknown, unknown>, void, undefined> {
        yield* [...sound.read.call(this)].reverse();
      },
    }),
  },
];

/** Runs `work` with the bug patched into every queue opened meanwhile. */
async function planted<T>({ log, queue }: Bug, work: () => Promise<T>): Promise<T> {
  const changed = [
    [ChangeLog.prototype, log],
    [WriteQueue.prototype, queue],
  ] as const;
  const sound = changed.map(([prototype]) => Object.getOwnPropertyDescriptors(prototype));
  try {
    for (const [index, [prototype, change]] of changed.entries()) {
      const before = Object.create(null, sound[index]!) as never;
      if (change !== undefined) Object.assign(prototype, change(before));
    }
    return await work();
  } finally {
    for (const [index, [prototype]] of changed.entries()) {
      Object.defineProperties(prototype, sound[index]!);
    }
  }
}

export function huntWriteBehindBug(bug: Bug, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(bug.name, options, async (seed) => {
    try {
      await planted(bug, () => runWriteBehind(seed));
      return undefined;
    } catch (error) {
      if (!(error instanceof SimulationError)) throw error;
      return { events: 0, message: error.message };
    }
  });
}
