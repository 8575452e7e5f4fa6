#!/usr/bin/env node
/** The command `ds-cluster`. */
import { runProgram } from '@ds/internal/command';
import { explain } from './bin/failure.ts';
import { createProgram } from './bin/program.ts';

void runProgram(createProgram(), explain);
