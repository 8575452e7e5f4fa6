#!/usr/bin/env node
/** Entry point of the `dskv` command. */
import { runProgram } from '@ds/internal/command';
import { explainCliError } from './cli/exit-codes.ts';
import { createProgram } from './cli/program.ts';

void runProgram(createProgram(), explainCliError);
