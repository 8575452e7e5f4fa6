/**
 * Selects the seeds to run from the options, with overrides from environment variables.
 *
 * `DS_SEED=7` runs only that seed. `DS_SEEDS=10` runs ten times as many. `DS_FIRST_SEED=1000`
 * offsets the first seed, so that each CI build can use fresh seeds.
 */
export interface SeedOptions {
  /** Number of seeds. @default 100 */
  readonly seeds?: number;
  /** The first of the consecutive seeds. @default 1 */
  readonly firstSeed?: number;
  /** Source of `DS_SEED`, `DS_SEEDS` and `DS_FIRST_SEED`, usually `process.env`. @default none */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

export interface SeedRange {
  readonly first: number;
  readonly count: number;
}

/** @throws {RangeError} if the seed count or an environment variable is invalid */
export function seedRange({
  seeds = 100,
  firstSeed = 1,
  environment = {},
}: SeedOptions): SeedRange {
  const only = wholeNumber('DS_SEED', environment.DS_SEED);
  if (only !== undefined) return { first: only, count: 1 };
  const count = Math.ceil(seeds * factor(environment.DS_SEEDS));
  if (!Number.isSafeInteger(count) || count < 1) {
    throw new RangeError(`seeds must be an integer of at least 1, got ${count}`);
  }
  return {
    first: firstSeed + (wholeNumber('DS_FIRST_SEED', environment.DS_FIRST_SEED) ?? 0),
    count,
  };
}

function factor(text: string | undefined): number {
  if (text === undefined || text === '') return 1;
  const value = Number(text);
  if (!(value > 0 && value < Number.POSITIVE_INFINITY)) {
    throw new RangeError(`DS_SEEDS must be a positive factor, got '${text}'`);
  }
  return value;
}

function wholeNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`${name} must be an integer of at least 0, got '${text}'`);
  }
  return value;
}
