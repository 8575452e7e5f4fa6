/**
 * Tells an `apply` that has changed from one that is not deterministic.
 *
 * Both make outcomes differ. But a changed one has a right and a wrong state, and the other has not: its
 * members have always differed, and no repair would last. The rule is that `apply` is not deterministic if
 *
 * - its own source text reads the date or draws random numbers, and has not changed, or
 * - running the same commands on the same state again, a second later or with `Date` set ahead, gives other outcomes.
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
const COMMENTS = /\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*/g;
/** What a rerun can miss: a date that changes once a day, or a rare draw. It does see a timer. */
const READS_CLOCK_OR_RANDOM =
  /\b(Date\.now|Math\.random|randomUUID|randomBytes|getRandomValues)\b|new Date\b(?!\s*\(\s*[^\s)])/;

/** Never 0. It does not see the functions that `apply` calls. */
export function fingerprintOf(apply: unknown): number {
  return hashJson(0, String(apply)) >>> 0 || 1;
}

export function readsClockOrRandom(apply: unknown): boolean {
  return READS_CLOCK_OR_RANDOM.test(String(apply).replace(COMMENTS, ''));
}

/** Changes every unit of a date, from the millisecond to the year. */
const DATE_SHIFT_MS = 400 * 86_400_000 + 3_661_001;

/** Calls `work` with the global `Date` set ahead. No other code runs meanwhile. */
function atLaterDate(work: () => boolean): boolean {
  const real = globalThis.Date;
  const now = (): number => real.now() + DATE_SHIFT_MS;
  const shifted = new Proxy(real, {
    get: (target, name) => (name === 'now' ? now : Reflect.get(target, name)),
    construct: (target, args, derived) =>
      Reflect.construct(target, args.length > 0 ? args : [now()], derived),
  });
  Reflect.set(globalThis, 'Date', shifted);
  try {
    return work();
  } finally {
    Reflect.set(globalThis, 'Date', real);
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
      if (differs() || atLaterDate(differs)) return true;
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
