#!/usr/bin/env node
/** `npx @ds/raft inspect DIR [--entries]`: prints a log directory as text. */
import { runInspect } from '@ds/storage/node';
import { inspect } from './log/inspect.ts';

const USAGE = `usage: raft inspect DIRECTORY [--entries]

Prints the contents of a Raft log directory and reports corruption. Read-only.
Exits with 1 if the log is corrupt, or if there is none.
--entries  print every record instead of record counts`;

runInspect(USAGE, inspect);
