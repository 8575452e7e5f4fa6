/**
 * The conventions of every command, on top of commander.
 *
 * - `--help` prints to standard output, and exits with 0.
 * - A failure prints its message to standard error. A usage error adds the usage line.
 * - A reader that closes standard output early, as `head` does, is not a failure.
 * - Each command chooses its own syntax, exit codes and form of errors.
 */
import {
  Command,
  CommanderError,
  InvalidArgumentError,
  Option,
  type ParseOptionsResult,
} from 'commander';
import { ENCODING } from '../input-files/text-file.ts';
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

/**
 * - `'parseArgs'`, as `util.parseArgs`: any option may precede the subcommand, a value that starts
 *   with a dash needs the form `--option=value`, and an unknown option fails even beside `--help`.
 * - `'commander'`: an option takes any next word as its value, and `--help` ignores unknown options.
 */
type Syntax = 'parseArgs' | 'commander';

const HELP_FLAGS = ['-h', '--help'];

/** Commander's sentence for a rejected value, which is reworded like our other errors. */
const INVALID_VALUE = /^option '.*?(--[\w-]+).*?' argument '(.*)' is invalid\. It must be (.*)\.$/s;

class Program extends Command {
  override createCommand(name?: string): Command {
    return new Program(name);
  }

  override error(message: string, options?: { code?: string }): never {
    const cause = message
      .replace(/^error: /, '')
      // There is no option for a secret, so that none shows in the list of processes.
      .replace(/^(unknown option '--[\w-]*(?:token|key|password|secret))=.*'/i, "$1'")
      .replace('\n(Did you mean', ' (did you mean')
      .replace(INVALID_VALUE, "$1 must be $3, got '$2'");
    throw new UsageError(cause, this, options?.code);
  }
}

class ParseArgsProgram extends Program {
  override parseOptions(args: string[]): ParseOptionsResult {
    const { flags, subcommandAt } = scanArguments(this, args);
    const others = [...args];
    // Commander recognizes the options of a subcommand only after its name.
    const subcommand = subcommandAt === undefined ? [] : others.splice(subcommandAt, 1);
    // A program that declares `--help` as an ordinary option handles it itself.
    const undeclared = flags.filter((flag) => !findOption(this, flag));
    const wantsHelp = undeclared.some((flag) => HELP_FLAGS.includes(flag));
    const lacksSubcommand = this.commands.length > 0 && subcommandAt === undefined;
    const unknown = undeclared.find((flag) => !HELP_FLAGS.includes(flag));
    // In all other cases commander reports it, with a suggestion.
    if (unknown && (wantsHelp || lacksSubcommand)) {
      this.error(`unknown option '${unknown}'`, { code: 'commander.unknownOption' });
    }
    // A script can test for an option with `COMMAND --option VALUE --help`, whatever the value.
    return super.parseOptions([...subcommand, ...(wantsHelp ? ['--help'] : others)]);
  }
}

/** Returns a program that throws its errors, and never exits the process. */
export function createProgram(
  name: string,
  description: string,
  syntax: Syntax = 'parseArgs',
): Command {
  const program = syntax === 'parseArgs' ? new ParseArgsProgram(name) : new Program(name);
  return program
    .description(description)
    .helpOption('-h, --help', 'print this text')
    .helpCommand(false)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({ writeErr: (text) => isJson(program) || process.stderr.write(text) })
    .exitOverride(({ exitCode, code }) => {
      // All other errors pass through `Program.error`.
      if (exitCode !== 0) throw new UsageError('missing command', program, code);
      throw new CommanderError(0, code, '');
    });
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
function findOption(command: Command, flag: string): Option | undefined {
  const own = command.options.find(({ long, short }) => flag === long || flag === short);
  return own ?? command.commands.map((below) => findOption(below, flag)).find(Boolean);
}

/** Finds the options' names and the subcommand. @throws {UsageError} if an option lacks its value */
function scanArguments(
  program: Command,
  args: readonly string[],
): { flags: string[]; subcommandAt: number | undefined } {
  const flags: string[] = [];
  let operandAt: number | undefined;
  for (let at = 0; at < args.length && args[at] !== '--'; at += 1) {
    const word = args[at]!;
    if (!looksLikeOption(word)) {
      operandAt ??= at;
      continue;
    }
    flags.push(word.split('=')[0]!);
    if (!findOption(program, word)?.required) continue;
    at += 1;
    const value = args[at];
    if (value === undefined) program.error(`${word} must have a value`);
    // In `--data $UNSET --bootstrap`, commander would take `--bootstrap` for the directory.
    if (looksLikeOption(value)) {
      program.error(
        `${word} must have a value, got the option ${value}; if that is the value, write ${word}=${value}`,
      );
    }
  }
  const operand = operandAt === undefined ? undefined : args[operandAt];
  const isSubcommand = program.commands.some((command) => command.name() === operand);
  return { flags, subcommandAt: isSubcommand ? operandAt : undefined };
}

/** A single dash is an operand, which usually means standard input. */
function looksLikeOption(word: string): boolean {
  return word.startsWith('-') && word !== '-';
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

/** `--encoding`, for a command that reads users' tables. */
export function encodingOption(): Option {
  const help = 'of text input, such as windows-1252 or utf-16le (default: utf-8)';
  return new Option('--encoding <name>', help).argParser((label) => {
    if (ENCODING.accepts(label)) return label;
    throw new InvalidArgumentError(`It must be ${ENCODING.words}.`);
  });
}

/** Collects the values of an option that may be repeated. */
export function repeated(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, text];
}

/** Calls `listener` for SIGINT and for SIGTERM. If a signal is repeated, it ends the process. */
export function onInterrupt(listener: (signal: NodeJS.Signals) => void): void {
  process.once('SIGINT', listener).once('SIGTERM', listener);
}
