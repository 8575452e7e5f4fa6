#!/usr/bin/env node
/** Entry point of the `dskv` command. */
import { explainCliError } from './cli/exit-codes.ts';
import { createProgram } from './cli/program.ts';

// `writeOut` handles write errors. EPIPE, as in `dskv scan | head`, is not a failure.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});

createProgram()
  .parseAsync()
  .catch((error: unknown) => {
    const { sentence, exitCode } = explainCliError(error);
    if (sentence !== '') console.error(sentence);
    process.exitCode = exitCode;
  });
