/**
 * The conventions of every command, on top of commander.
 *
 * - `--help` prints to standard output, and exits with 0.
 * - Options may stand before or after the subcommand.
 * - A failure prints its message to standard error. A usage error adds the usage line.
 * - A reader that closes standard output early, as `head` does, is not a failure.
 * - Exit codes and the form of errors have been released, so each command chooses its own.
 */
import {
  Command,
  CommanderError,
  InvalidArgumentError,
  type Option,
  type ParseOptionsResult,
} from 'commander';
import { escapeControls } from '../terminal.ts';
import { OutputError } from './output.ts';

/** An invalid command line. `Command.error` throws it. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'INVALID_ARGUMENT';
  /** The command or subcommand that was misused. */
  readonly command: Command;
  /** Commander's code, such as `commander.unknownOption`. */
  readonly reason: string;

  constructor(message: string, command: Command, reason = 'commander.error') {
    super(message);
    this.command = command;
    this.reason = reason;
  }
}

/** How a command reports an error. */
export interface Failure {
  /** @default the error's message */
  readonly message?: string;
  /** @default 1 */
  readonly exitCode?: number;
  /** Whether the message follows the command's name. @default false */
  readonly isNamed?: boolean;
  /** With a code and `--json`, the failure is printed as one JSON document. */
  readonly code?: string;
}

/** Commander's sentence for a rejected value, which is reworded like our other errors. */
const INVALID_VALUE = /^option '.*?(--[\w-]+).*?' argument '(.*)' is invalid\. It must be (.*)\.$/s;

class Program extends Command {
  override createCommand(name?: string): Command {
    return new Program(name);
  }

  override parseOptions(args: string[]): ParseOptionsResult {
    if (this.parent !== null) return super.parseOptions(args);
    rejectMissingValue(this, args);
    return super.parseOptions(subcommandFirst(this, args));
  }

  override error(message: string, options?: { code?: string }): never {
    const cause = message
      .replace(/^error: /, '')
      .replace('\n(Did you mean', ' (did you mean')
      .replace(INVALID_VALUE, "$1 must be $3, got '$2'");
    throw new UsageError(cause, this, options?.code);
  }
}

/** Returns a program that throws its errors, and never exits the process. */
export function createProgram(name: string, description: string): Command {
  const program: Command = new Program(name)
    .description(description)
    .helpOption('-h, --help', 'print this text')
    .helpCommand(false)
    .configureHelp({ showGlobalOptions: true })
    .addHelpText('beforeAll', ({ command }) => rejectUnknownOption(command))
    .configureOutput({ writeErr: (text) => isJson(program) || process.stderr.write(text) })
    .exitOverride(({ exitCode, code }) => {
      // All other errors pass through `Program.error`.
      if (exitCode !== 0) throw new UsageError('missing command', program, code);
      throw new CommanderError(0, code, '');
    });
  return program;
}

/** Runs `program` with the arguments of this process, and sets the exit code. Never rejects. */
export async function runProgram(
  program: Command,
  explain: (error: unknown) => Failure = () => ({}),
): Promise<void> {
  // The callback of each write gets the same error.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  try {
    await program.parseAsync();
  } catch (error) {
    if (error instanceof CommanderError) return;
    if (error instanceof OutputError && error.code === 'OUTPUT_CLOSED') return;
    report(program, error, explain(error));
  }
}

function report(program: Command, error: unknown, failure: Failure): void {
  const thrown = Object(error) as NodeJS.ErrnoException;
  const { exitCode = 1, code, isNamed } = failure;
  // A failed connection to several addresses has only a code.
  const message = failure.message ?? (thrown.message || thrown.code || String(error));
  process.exitCode = exitCode;
  if (code !== undefined && isJson(program)) {
    console.error(JSON.stringify({ error: { code, message } }));
    return;
  }
  const text = message.split('\n').map(escapeControls).join('\n');
  console.error(isNamed ? `${program.name()}: ${text}` : text);
  if (error instanceof UsageError) {
    const usage = error.command.createHelp().commandUsage(error.command);
    console.error(`usage: ${usage}\n--help explains the arguments and options`);
  }
}

function isJson(program: Command): boolean {
  return program.opts().json === true;
}

/** Finds an option of the command, or of any command below it. */
function findOption(command: Command, flag: string | undefined): Option | undefined {
  if (flag === undefined) return undefined;
  const own = command.options.find(({ long, short }) => flag === long || flag === short);
  return own ?? command.commands.map((below) => findOption(below, flag)).find(Boolean);
}

/** In `--data $UNSET --bootstrap`, commander would take `--bootstrap` for the directory. */
function rejectMissingValue(program: Command, args: readonly string[]): void {
  for (let at = 0; at < args.length && args[at] !== '--'; at += 1) {
    if (!findOption(program, args[at])?.required) continue;
    const [flag, value] = [args[at], args[++at]];
    if (value?.startsWith('--') && findOption(program, value)) {
      program.error(`${flag} must have a value, got the option ${value}`);
    }
  }
}

/** Commander recognizes the options of a subcommand only after its name. */
function subcommandFirst(program: Command, args: string[]): string[] {
  let at = 0;
  while (args[at]?.startsWith('-')) at += findOption(program, args[at])?.required ? 2 : 1;
  const isSubcommand = program.commands.some((command) => command.name() === args[at]);
  return isSubcommand ? [args[at]!, ...args.toSpliced(at, 1)] : args;
}

/** Lets a script test for an option with `COMMAND --option --help`. */
function rejectUnknownOption(command: Command): string {
  const first = command.args.find((arg) => /^--?[a-z]/i.test(arg));
  if (first === undefined || first === '--help' || first === '-h') return '';
  return command.error(`unknown option '${first}'`, { code: 'commander.unknownOption' });
}

/** Parses the value of an option as an integer in an inclusive range. */
export function integerFrom(least: number, most?: number): (text: string) => number {
  const range = most === undefined ? `of at least ${least}` : `from ${least} to ${most}`;
  return (text) => {
    const value = text.trim() === '' ? Number.NaN : Number(text);
    if (Number.isSafeInteger(value) && value >= least && value <= (most ?? value)) return value;
    throw new InvalidArgumentError(`It must be an integer ${range}.`);
  };
}

/** Collects the values of an option that may be repeated. */
export function repeated(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, text];
}

/** Calls `listener` for SIGINT and for SIGTERM. If a signal is repeated, it ends the process. */
export function onInterrupt(listener: (signal: NodeJS.Signals) => void): void {
  process.once('SIGINT', listener).once('SIGTERM', listener);
}
