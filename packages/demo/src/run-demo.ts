/**
 * The frame of every demo's program: reads the options, plays, and tells how it ended.
 *
 * Exit codes: what `run` returns; 1 if the demo failed; 2 if the options make no sense; 129, 130 or
 * 143 if SIGHUP, SIGINT or SIGTERM came and `run` threw for that reason.
 */
import { parseArgs } from 'node:util';
import colors from 'picocolors';
import { DemoError, explain } from './demo-error.ts';

/** A switch, a text, or a whole number between two others. */
export type OptionKind = 'switch' | 'text' | readonly [least: number, most: number];
type Kinds = Readonly<Record<string, OptionKind>>;
type ValueOf<Kind extends OptionKind> = Kind extends 'switch'
  ? boolean
  : (Kind extends 'text' ? string : number) | undefined;

const EVERYWHERE = { headless: 'switch', json: 'switch', port: [0, 65_535] } as const;

export type DemoOptions<Own extends Kinds = Record<never, never>> = {
  readonly [Name in keyof Own]: ValueOf<Own[Name]>;
} & {
  readonly headless: boolean;
  readonly json: boolean;
  /** Of the page; 0 for a free one. */
  readonly port: number;
};

export interface Demo<Own extends Kinds> {
  /** What `--help` prints. */
  readonly help: string;
  /** Those that this demo has besides `--headless`, `--json`, `--port` and `--help`. */
  readonly options?: Own;
  /** Resolves with the exit code, when everything has been closed. */
  run(options: DemoOptions<Own>, terminal: Terminal): Promise<number>;
}

export interface Terminal {
  /** Aborts at the first SIGINT, SIGTERM or SIGHUP. */
  readonly signal: AbortSignal;
  /** Aborts at the second one, for a demo that still has something to do after the first. */
  readonly impatience: AbortSignal;
  /** Resolves at the first one. */
  readonly interrupted: Promise<void>;
  /** Tells the story: to the error stream when the output is JSON. */
  say(line: string): void;
}

const EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;

/** Plays the demo with the arguments of this process, and sets its exit code. */
export async function play<const Own extends Kinds>(demo: Demo<Own>): Promise<void> {
  process.exitCode = await exitCodeOf(demo, process.argv.slice(2));
}

async function exitCodeOf<Own extends Kinds>(
  demo: Demo<Own>,
  args: readonly string[],
): Promise<number> {
  let options: DemoOptions<Own>;
  try {
    if (args.includes('--help') || args.includes('-h')) {
      process.stdout.write(demo.help);
      return 0;
    }
    const values = read(args, { ...EVERYWHERE, ...demo.options });
    options = { ...values, port: values.port ?? 0 } as DemoOptions<Own>;
  } catch (error) {
    return fail(error, 2);
  }
  const [first, second] = [new AbortController(), new AbortController()];
  let interruptedWith = 0;
  const listeners = Object.entries(EXIT_CODES).map(([name, code]) => {
    const listener = (): void => {
      if (first.signal.aborted) second.abort();
      else interruptedWith = code;
      first.abort(new DemoError(`ended by ${name}`));
    };
    process.on(name, listener);
    return () => process.off(name, listener);
  });
  const out = options.json ? process.stderr : process.stdout;
  try {
    return await demo.run(options, {
      signal: first.signal,
      impatience: second.signal,
      interrupted: new Promise((resolve) => {
        first.signal.addEventListener('abort', () => resolve(), { once: true });
      }),
      say: (line) => void out.write(`${line}\n`),
    });
  } catch (error) {
    return interruptedWith > 0 ? interruptedWith : fail(error, 1);
  } finally {
    for (const off of listeners) off();
  }
}

/** @throws {DemoError} one sentence for whatever is not understood. */
function read(args: readonly string[], kinds: Kinds): Record<string, unknown> {
  const entries = Object.entries(kinds);
  const described = entries.map(([name, kind]) => {
    return [name, { type: kind === 'switch' ? ('boolean' as const) : ('string' as const) }];
  });
  let values: Readonly<Record<string, unknown>>;
  try {
    ({ values } = parseArgs({ args: [...args], options: Object.fromEntries(described) }));
  } catch (cause) {
    throw new DemoError(`${(cause as Error).message.split('. ')[0]}; see --help.`, { cause });
  }
  const convert = (name: string, kind: OptionKind): unknown => {
    const value = values[name];
    if (kind === 'switch') return value ?? false;
    return kind === 'text' || value === undefined ? value : whole(name, value as string, kind);
  };
  return Object.fromEntries(entries.map(([name, kind]) => [name, convert(name, kind)]));
}

function whole(name: string, text: string, [least, most]: readonly [number, number]): number {
  const value = Number(text);
  if (text.trim() !== '' && Number.isInteger(value) && value >= least && value <= most)
    return value;
  throw new DemoError(`--${name} takes a whole number from ${least} to ${most}, not '${text}'.`);
}

function fail(error: unknown, exitCode: number): number {
  const known = explain(error);
  const text = known?.message ?? (error instanceof Error ? error.stack : String(error));
  process.stderr.write(`${colors.red('The demo failed:')} ${text}\n`);
  for (const line of known?.output ?? []) process.stderr.write(colors.dim(`    ${line}\n`));
  return exitCode;
}
