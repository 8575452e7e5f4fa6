/**
 * The declaration of a benchmark: its contenders, measures and targets.
 *
 * src/<package>/index.ts exports a `bench`. Each contender is a program beside it (see
 * contender.ts), so every library runs in its own process.
 */

/** A bound on our figure, or on its ratio to the peer's. */
export type Target = `${'ours' | 'ratio'} ${'>=' | '<='} ${number}`;

/** A figure that each contender reports under this name. */
export interface Measure {
  readonly name: string;
  readonly unit: string;
  readonly better: 'higher' | 'lower';
  readonly target?: Target | undefined;
  /** The program of the peer that the target applies to. @default every peer */
  readonly against?: string | undefined;
}

/** A part of each program that is run once more under strace. */
export interface SyncedPart {
  /** The resulting row: syncs per operation. */
  readonly measure: Measure;
  /** The arguments that select this part. */
  readonly arguments: readonly string[];
  readonly operations: number;
}

/** The input of a benchmark's alternative modes. */
export interface RunContext {
  /** The folder of the programs. */
  readonly folder: string;
  readonly settings: Readonly<Record<string, string>>;
  progress(text: string): void;
}

export interface Bench {
  readonly package: string;
  /** The programs beside the bench's index.ts, without extension: ours first, then the peers. */
  readonly ours: string;
  readonly peers: readonly string[];
  /** Those of `peers` that run only if `--peers` names them, because they take minutes. */
  readonly slowPeers?: readonly string[];
  readonly measures: readonly Measure[];
  /** Command-line options and their defaults, passed to the programs as `--name=value`. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Whether the programs get `--folder`, a temporary folder that lasts for all rounds. */
  readonly keepsData?: boolean;
  /** The part that `--syncs` counts. @default the entire program, without a row */
  readonly syncs?: SyncedPart;
  /** @default 5 */
  readonly rounds?: number;
  /** Slow rows, measured after the rounds in processes of their own. `--rows` selects by `name`. */
  readonly once?: {
    readonly name: string;
    measure(context: RunContext, rounds: number): Promise<Row[]>;
  };
  /** Flags that select an alternative mode, whose result is printed. */
  readonly instead?: Readonly<Record<string, (context: RunContext) => Promise<object>>>;
}

/** One comparison: a measure, against one peer. */
export interface Row {
  readonly name: string;
  readonly unit: string;
  readonly ours: number;
  readonly peer: number;
  readonly peerName: string;
  /** How many times better ours is; less than 1 when it is worse. */
  readonly ratio: number;
  /** The lowest and highest ratio within a single round. */
  readonly spread: readonly [low: number, high: number];
  readonly target: Target | null;
  readonly met: boolean | null;
}

/** A contender's report of one round. */
export interface RoundReport {
  readonly name: string;
  readonly version: string;
  readonly configuration: string;
  readonly figures: Readonly<Record<string, number>>;
}

/** Sync system calls per program, counted by strace in a separate round. */
export type SyncCounts = Readonly<Record<string, number>>;

export interface Result {
  readonly package: string;
  readonly date: string;
  readonly machine: string;
  readonly rounds: number;
  readonly contenders: readonly Pick<RoundReport, 'name' | 'version' | 'configuration'>[];
  readonly rows: readonly Row[];
  readonly syncs?: SyncCounts;
}
