/**
 * The `inspect DIRECTORY [--entries]` command line, shared by the packages that offer it.
 *
 * It does not use commander, because every program that imports `nodeFileSystem` would load that.
 */

import { parseArgs } from 'node:util';
import { isError } from '@ds/internal';
import type { FileSystem } from './file-system.ts';
import { nodeFileSystem } from './node-file-system.ts';

const DAMAGE = /^ +! /;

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
 * and makes the exit code 1. So does an error with a `code`, whose message is printed. Invalid
 * arguments print `usage` and exit with code 2.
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
  // The reader of the output may stop early, as `head` does.
  process.stdout.on('error', () => process.exit());
  try {
    for (const line of inspect(target)) {
      if (DAMAGE.test(line)) process.exitCode = 1;
      process.stdout.write(`${line}\n`);
    }
  } catch (error) {
    if (!(isError(error) && 'code' in error)) throw error;
    console.error(error.message);
    process.exitCode = 1;
  }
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
