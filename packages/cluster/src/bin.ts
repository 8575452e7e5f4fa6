#!/usr/bin/env node
/** The command `ds-cluster`. */
import { runProgram } from '@ds/internal/command';
import { explain } from './operator/cli/exit-codes.ts';
import { createProgram } from './operator/cli/program.ts';

void runProgram(createProgram(), explain);
