/** Turns what a call does into a line of text that two releases can be compared by. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** The outcome of each probe, by its name. */
export type Outcomes = Record<string, string>;

/** Options of a transaction that must not time out on a busy machine. */
export const PATIENT = { timeoutMs: 120_000 } as const;

/** What plain JavaScript passes for one option, by intent or by accident. */
const VALUES: readonly unknown[] = [undefined, null, false, true, 0, -1, 1.5, '1', Infinity];

class Instance {}

/** What plain JavaScript passes in place of an object of options. */
const SHAPES: Readonly<Record<string, unknown>> = {
  'no options': undefined,
  'null as options': null,
  'false as options': false,
  'a number as options': 7,
  'options of a class': new Instance(),
  'options without a prototype': Object.create(null),
  'an unknown option': { noSuchOption: 1 },
  'an unknown option that is undefined': { noSuchOption: undefined },
};

/** The probes of one package. Messages are left out, because their wording may change. */
export class Probes {
  readonly #subject: string;
  readonly #outcomes: Outcomes;

  constructor(subject: string, outcomes: Outcomes) {
    this.#subject = subject;
    this.#outcomes = outcomes;
  }

  record(name: string, outcome: string): void {
    const key = `${this.#subject}: ${name}`;
    if (Object.hasOwn(this.#outcomes, key)) throw new Error(`two probes are named '${key}'`);
    this.#outcomes[key] = outcome;
  }

  /** Records the result of `run` as JSON, or the class and code of its error. */
  async result(name: string, run: () => unknown): Promise<void> {
    let outcome: string;
    let verb = 'throws';
    try {
      const result = run();
      verb = 'rejects with';
      outcome = String(JSON.stringify(await result));
    } catch (error) {
      const { name: kind, code } = error as NodeJS.ErrnoException;
      outcome = [verb, kind, code].filter(Boolean).join(' ');
    }
    this.record(name, outcome);
  }

  /** Records only whether `run` succeeds, because a result may gain fields. */
  call(name: string, run: () => unknown): Promise<void> {
    return this.result(name, () => {
      const result = run();
      return result instanceof Promise ? result.then(() => 'accepted') : 'accepted';
    });
  }

  /** Passes each of `VALUES` for each of the `options`, one at a time. */
  async values(name: string, options: string[], run: (options: never) => unknown): Promise<void> {
    for (const option of options) {
      for (const value of VALUES) {
        const shown = typeof value === 'string' ? `'${value}'` : String(value);
        await this.call(`${name} with ${option}: ${shown}`, () =>
          run({ [option]: value } as never),
        );
      }
    }
  }

  /** For a call whose options are optional: passes each of `SHAPES`, and then the `values`. */
  async options(name: string, options: string[], run: (options: never) => unknown): Promise<void> {
    for (const [shape, given] of Object.entries(SHAPES)) {
      await this.call(`${name} with ${shape}`, () => run(given as never));
    }
    await this.values(name, options, run);
  }

  /** Records the modes around and within `directory`. Locks are left out, as they hold no data. */
  async modes(name: string, directory: string): Promise<void> {
    const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);
    const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((path) => !/lock/i.test(path))
      .map((path) => join(directory, path));
    const within = (isFile: boolean): string[] => {
      const found = paths.filter((path) => statSync(path).isFile() === isFile);
      return [...new Set(found.map(modeOf))].sort();
    };
    await this.result(`the mode of the parent of ${name}`, () => modeOf(join(directory, '..')));
    await this.result(`the mode of ${name}`, () => modeOf(directory));
    await this.result(`the modes of the directories in ${name}`, () => within(false));
    await this.result(`the modes of the files in ${name}`, () => within(true));
  }
}

/** Runs the probes of each subject, sends their outcomes to the parent process, and exits. */
export async function reportOutcomes(
  subjects: Readonly<Record<string, (probes: Probes) => Promise<void>>>,
): Promise<void> {
  process.umask(0o022);
  const outcomes: Outcomes = {};
  // One at a time, because a busy event loop would make the gateway hedge its requests.
  for (const [subject, run] of Object.entries(subjects)) await run(new Probes(subject, outcomes));
  process.send!(outcomes, undefined, undefined, () => process.exit(0));
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
