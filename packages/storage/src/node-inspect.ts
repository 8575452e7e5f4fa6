/**
 * The `inspect DIRECTORY [--entries]` command line, shared by the packages that offer it.
 *
 * It does not use commander, because every program that imports `nodeFileSystem` would load that.
 */

import { parseArgs } from 'node:util';
import { isError } from '@ds/internal';
import { OutputError, writeOut } from '@ds/internal/command-output';
import type { FileSystem } from './file-system.ts';
import { nodeFileSystem } from './node-file-system.ts';

const DAMAGE = /^ +! /;
const OUTPUT_CHUNK_LENGTH = 64 * 1024;

/** The parsed arguments of `inspect`. */
export interface InspectTarget {
  /** The host's file system. */
  readonly fileSystem: FileSystem;
  /** The path as given on the command line. */
  readonly directory: string;
  /** List all entries instead of only their counts. */
  readonly entries: boolean;
}

/**
 * Implements the command line `inspect DIRECTORY [--entries]` for an engine: parses the process
 * arguments and prints the lines of `inspect`. An indented line that starts with `! ` reports damage,
 * and makes the exit code 1. So does an error with a `code`, whose message is printed, or output
 * that cannot be written. Invalid arguments print `usage` and exit with code 2.
 */
export function runInspect(
  usage: string,
  inspect: (target: InspectTarget) => Iterable<string>,
): void {
  const target = parse();
  if (target === undefined) {
    console.error(usage);
    process.exitCode = 2;
    return;
  }

  try {
    printLines(notingDamage(inspect(target)));
  } catch (error) {
    reportFailure(error);
  }
}

function* notingDamage(lines: Iterable<string>): Generator<string, void> {
  for (const line of lines) {
    if (DAMAGE.test(line)) process.exitCode = 1;
    yield line;
  }
}

/** Consumes `lines` before it returns. A write that fails sets the exit code later. */
export function printLines(lines: Iterable<string>): void {
  // Each write reports its own error, which the stream would otherwise throw as well.
  process.stdout.on('error', () => {});

  const writes: Promise<void>[] = [];
  let chunk = '';
  try {
    for (const line of lines) {
      chunk += `${line}\n`;
      if (chunk.length < OUTPUT_CHUNK_LENGTH) continue;
      writes.push(writeOut(chunk));
      chunk = '';
    }
  } finally {
    if (chunk !== '') writes.push(writeOut(chunk));
    Promise.all(writes).catch(reportFailure);
  }
}

/** Prints an error with a `code`, and sets the exit code 1. Any other error is a bug, and is thrown. */
export function reportFailure(error: unknown): void {
  // The reader of the output may stop early, as `head` does.
  if (error instanceof OutputError && error.code === 'OUTPUT_CLOSED') return;
  if (!(isError(error) && 'code' in error)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

function parse(): InspectTarget | undefined {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { entries: { type: 'boolean', default: false } },
    });
    const [command, directory, ...rest] = positionals;
    if (command !== 'inspect' || directory === undefined || rest.length > 0) return undefined;
    return { fileSystem: nodeFileSystem(), directory, entries: values.entries };
  } catch (error) {
    console.error(isError(error) ? error.message : error);
    return undefined;
  }
}
