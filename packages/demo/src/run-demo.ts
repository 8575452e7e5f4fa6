/**
 * The shared entry point of the demos: parses options, runs the demo and reports failures.
 *
 * Exit codes: the result of `run`; 1 if the demo failed; 2 for invalid options; 129, 130 or 143 if
 * `run` threw after SIGHUP, SIGINT or SIGTERM.
 */

import { styleText } from 'node:util';
import { createProgram, integerFrom, UsageError } from '@ds/internal/command';
import { DemoError, explain } from './demo-error.ts';

/** A boolean flag, a string, or an integer within an inclusive range. */
export type OptionKind = 'switch' | 'text' | readonly [least: number, most: number];
type Kinds = Readonly<Record<string, OptionKind>>;
type ValueOf<Kind extends OptionKind> = Kind extends 'switch'
  ? boolean
  : (Kind extends 'text' ? string : number) | undefined;

const COMMON_OPTIONS = { headless: 'switch', json: 'switch', port: [0, 65_535] } as const;

export type DemoOptions<Own extends Kinds = Record<never, never>> = {
  readonly [Name in keyof Own]: ValueOf<Own[Name]>;
} & {
  readonly headless: boolean;
  readonly json: boolean;
  /** The page's port; 0 picks a free one. */
  readonly port: number;
};

export interface Demo<Own extends Kinds> {
  /** The text of `--help`. */
  readonly help: string;
  /** Options in addition to `--headless`, `--json`, `--port` and `--help`. */
  readonly options?: Own;
  /** Resolves with the exit code after all resources are closed. */
  run(options: DemoOptions<Own>, terminal: Terminal): Promise<number>;
}

export interface Terminal {
  /** Aborts at the first SIGINT, SIGTERM or SIGHUP. */
  readonly signal: AbortSignal;
  /** Aborts at the second signal, to cut short the work that a demo does after the first. */
  readonly impatience: AbortSignal;
  /** Resolves at the first signal. */
  readonly interrupted: Promise<void>;
  /** Prints a line of narration, to stderr if `--json` is set. */
  say(line: string): void;
}

const EXIT_CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;

/** Runs the demo with this process's arguments and sets the exit code. */
export async function runDemo<const Own extends Kinds>(demo: Demo<Own>): Promise<void> {
  process.exitCode = await exitCodeOf(demo, process.argv.slice(2));
}

async function exitCodeOf<Own extends Kinds>(
  demo: Demo<Own>,
  args: readonly string[],
): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(demo.help);
    return 0;
  }
  let options: DemoOptions<Own>;
  try {
    const values = read(args, { ...COMMON_OPTIONS, ...demo.options });
    options = { ...values, port: values.port ?? 0 } as DemoOptions<Own>;
  } catch (error) {
    return fail(error instanceof UsageError ? new DemoError(sentenceOf(error)) : error, 2);
  }
  const [first, second] = [new AbortController(), new AbortController()];
  let interruptedWith = 0;
  const listeners = Object.entries(EXIT_CODES).map(([name, code]) => {
    const listener = (): void => {
      if (first.signal.aborted) second.abort();
      else interruptedWith = code;
      first.abort(new DemoError(`interrupted by ${name}`));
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

/** @throws {UsageError} for an unknown or invalid option */
function read(args: readonly string[], kinds: Kinds): Record<string, unknown> {
  const program = createProgram('demo', '').showSuggestionAfterError(false);
  for (const [name, kind] of Object.entries(kinds)) {
    if (kind === 'switch') program.option(`--${name}`, '', false);
    else if (kind === 'text') program.option(`--${name} <text>`);
    else program.option(`--${name} <N>`, '', integerFrom(...kind));
  }
  const values = program.parse(args, { from: 'user' }).opts();
  return Object.fromEntries(
    program.options.map((each) => [each.name(), values[each.attributeName()]]),
  );
}

function sentenceOf({ message, reason }: UsageError): string {
  if (reason === 'commander.invalidArgument') return `${message}.`;
  return `${message[0]!.toUpperCase()}${message.slice(1)}; see --help.`;
}

function fail(error: unknown, exitCode: number): number {
  const known = explain(error);
  const text = known?.message ?? (error instanceof Error ? error.stack : String(error));
  process.stderr.write(
    `${styleText('red', 'The demo failed:', { stream: process.stderr })} ${text}\n`,
  );
  for (const line of known?.output ?? [])
    process.stderr.write(styleText('dim', `    ${line}\n`, { stream: process.stderr }));
  return exitCode;
}
