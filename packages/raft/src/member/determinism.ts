/**
 * Tells an `apply` that has changed from one that is not deterministic.
 *
 * Both make outcomes differ. But a changed one has a right and a wrong state, and the other has not: its
 * members have always differed, and no repair would last. The rule is that `apply` is not deterministic if
 * running the same commands on the same state again gives other outcomes: a second later, at other dates,
 * or with extreme random numbers. Its source text proves nothing, because it may read the date for a log.
 *
 * Commands are run again only after a difference has been found, on a copy of the state.
 */
import { type Clock, sleep } from '@ds/clock';
import type { CommittedEntry } from '../log/entry.ts';
import type { MemberMachine, ScratchState } from '../state-machine/member-machine.ts';
import { hashJson } from '../state-machine/outcome-hash.ts';

/** Long enough for a time in seconds to change. */
const RERUN_AFTER_MS = 1_100;
/** After a repair, this many commands are kept for a rerun, for at most this long. */
const WATCHED_COMMANDS = 1_000;
const WATCH_MS = 600_000;

/** Never 0. It does not see the functions that `apply` calls. */
export function fingerprintOf(apply: unknown): number {
  return hashJson(0, String(apply)) >>> 0 || 1;
}

/** Changes every unit of a date, from the millisecond to the year. */
const FAR_MS = 400 * 86_400_000 + 3_661_001;
/** The first run was in the past, perhaps before a deadline or at another time of the day. */
const NEAR_MS = [1_000, 60_000, 3_600_000, 6 * 3_600_000, 15 * 3_600_000, 3 * 86_400_000];
/** Later draws are real, so that a loop which draws until it finds an unused id ends. */
const MAX_FIXED_DRAWS = 64;

/** Whether `differs` holds at another date, or with a rare draw. No other code runs meanwhile. */
function differsByChance(differs: () => boolean): boolean {
  const [realDate, realRandom] = [globalThis.Date, Math.random];
  let [shiftMs, draw, draws, hasReadDate] = [0, 0, 0, false];
  const now = (): number => {
    hasReadDate = true;
    return realDate.now() + shiftMs;
  };
  const shifted = new Proxy(realDate, {
    get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
    construct: (target, args, derived) =>
      Reflect.construct(target, args.length > 0 ? args : [now()], derived),
  });
  const differsWith = (byMs: number, fixed: number): boolean => {
    [shiftMs, draw, draws] = [byMs, fixed, 0];
    return differs();
  };
  Reflect.set(globalThis, 'Date', shifted);
  Reflect.set(Math, 'random', () => (draws++ < MAX_FIXED_DRAWS ? draw : realRandom()));
  try {
    return (
      differsWith(FAR_MS, 0) ||
      differsWith(-FAR_MS, 1 - Number.EPSILON) ||
      (hasReadDate && NEAR_MS.some((agoMs) => differsWith(-agoMs, 0.5)))
    );
  } finally {
    Reflect.set(globalThis, 'Date', realDate);
    Reflect.set(Math, 'random', realRandom);
  }
}

interface Watch {
  readonly before: ScratchState;
  readonly runs: (readonly [entry: CommittedEntry, hash: number])[];
  readonly endsAtMs: number;
}

export class DeterminismProbe {
  readonly #machine: MemberMachine;
  readonly #clock: Clock;
  #watch: Watch | undefined;

  constructor(machine: MemberMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  /** Keeps the state, and the commands from now on, so that the next difference can be examined exactly. */
  watch(): void {
    this.stop();
    const machine = this.#machine;
    const watch: Watch = {
      before: machine.fork(),
      runs: [],
      endsAtMs: this.#clock.monotonic() + WATCH_MS,
    };
    this.#watch = watch;
    machine.onCommand = (entry, hash) => {
      // The command's buffer may be used again.
      if (watch.runs.length < WATCHED_COMMANDS)
        watch.runs.push([{ ...entry, command: entry.command.slice() }, hash]);
    };
  }

  /** Ends a watch whose time is over. */
  expire(): void {
    if (this.#watch && this.#clock.monotonic() > this.#watch.endsAtMs) this.stop();
  }

  stop(): void {
    this.#machine.onCommand = undefined;
    this.#watch?.before.release();
    this.#watch = undefined;
  }

  /**
   * Whether a second run differs from the first: of the watched commands, or of `suspects` on the current
   * state. It takes its copy of the state before it first waits.
   */
  async varies(suspects: readonly CommittedEntry[], signal: AbortSignal): Promise<boolean> {
    const [now, watch] = [this.#machine.fork(), this.#watch];
    this.#machine.onCommand = this.#watch = undefined;
    try {
      const hashes = suspects.map((entry) => now.run(entry, false));
      const differs = (): boolean =>
        suspects.some((entry, at) => now.run(entry, false) !== hashes[at]);
      if (differs() || differsByChance(differs)) return true;
      await sleep(this.#clock, RERUN_AFTER_MS, signal);
      return (
        differs() ||
        watch?.runs.some(([entry, hash]) => watch.before.run(entry, true) !== hash) === true
      );
    } finally {
      now.release();
      watch?.before.release();
    }
  }
}
