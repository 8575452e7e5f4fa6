#!/usr/bin/env node
/** The `ds-broker` command: inspects and controls topics, groups and queues. */
import { createProgram, runProgram } from '@ds/internal/command';
import { addCommands } from './bin/commands.ts';
import { printable } from './bin/output.ts';

const DESCRIPTION = `Inspects and controls topics, groups and queues.

<journal> is the directory of a store, a postgres:// URL, or the http:// address of a cluster's member, whose adminToken is in DS_CLUSTER_ADMIN_TOKEN. Commands that write, and ui, require that no process has the directory open. A time is written as 2026-12-24 or 2026-12-24T18:00Z.`;

const program = createProgram('ds-broker', DESCRIPTION)
  .option('--json', 'print a table as JSON Lines')
  .option('--schema <name>', 'the PostgreSQL schema (default: journal)');
addCommands(program);

void runProgram(program, (error) => {
  const { message } = error as Error;
  return message ? { message: printable(message) } : {};
});
