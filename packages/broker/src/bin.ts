#!/usr/bin/env node
/** The `ds-broker` command: inspects and controls topics, groups and queues. */
import { parseArgs } from 'node:util';
import { COMMANDS, type Flags, READ_ONLY } from './bin/commands.ts';
import { isDatabase, withJournal } from './bin/open-target.ts';
import { OutputClosed, printable } from './bin/output.ts';
import { openBroker } from './index.ts';

const USAGE = `usage: ds-broker COMMAND JOURNAL [arguments] [--schema NAME]

JOURNAL is the directory of a store, or a postgres:// URL. Commands that write, and ui,
require that no process has the directory open.

  topics JOURNAL              list the topics
  lag    JOURNAL [TOPIC]      show the offset and lag of each consumer group
  tail   JOURNAL TOPIC        print the last messages of each partition as JSON Lines
           --limit N            messages per partition (default: 10)
           --since TIME         all messages since this time instead
           --partition N        only this partition
           --follow             then print new messages as they arrive (PostgreSQL only)
  reset  JOURNAL TOPIC GROUP  move the offsets of a group
           --to POSITION        earliest, latest, a TIME, or the last offset to skip
           --partition N        only this partition
  queues JOURNAL              list the queues and count their jobs
  dead   JOURNAL QUEUE        print dead letters as JSON Lines
           --limit N            at most this many (default: all)
  retry  JOURNAL QUEUE ID...  move dead letters back to their queue
           --all                every dead letter, instead of IDs
  jobs   JOURNAL QUEUE        print jobs as JSON Lines
           --state STATE        waiting (default), delayed, leased, dead or completed
           --limit N            at most this many (default: all)
  cancel JOURNAL QUEUE ID...  remove unfinished jobs, and abort their handlers
  promote JOURNAL QUEUE ID... end the delay of jobs
  pause  JOURNAL QUEUE        stop delivering jobs
  resume JOURNAL QUEUE        deliver jobs again
  schedules JOURNAL           list the schedules of all queues
  delete-queue JOURNAL QUEUE  delete all jobs and schedules of a queue
  finish-upgrade JOURNAL      declare that no process of release 0.4.0 is left
           --yes                required: this cannot be undone
  streams JOURNAL             list the stream jobs and their lag
  ui     JOURNAL              serve the dashboard
           --port N             (default: 7400)
           --host ADDRESS       (default: 127.0.0.1) any but loopback requires DS_BROKER_TOKEN
           --allow-host NAME    a further name in the Host header; may be repeated

  --json         print a table as JSON Lines
  --schema NAME  the PostgreSQL schema (default: journal)

TIME is a date or time such as 2026-12-24 or 2026-12-24T18:00Z.`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const OPTIONS = {
  limit: text,
  since: text,
  partition: text,
  to: text,
  schema: text,

  state: text,
  port: text,
  host: text,
  'allow-host': { ...text, multiple: true } as const,
  yes: flag,
  follow: flag,
  all: flag,
  json: flag,
  help: { ...flag, short: 'h' },
};

run().catch((error: unknown) => {
  if (error instanceof OutputClosed) return;
  const { message, code } = error as NodeJS.ErrnoException;
  // A failed connection to several addresses has only a code.
  const text = message || code || String(error);
  // Node explains some invalid options in several lines.
  console.error(
    printable(code?.startsWith?.('ERR_PARSE_ARGS') ? text.replaceAll('\n', ' ') : text),
  );
  process.exitCode = 1;
});

async function run(): Promise<void> {
  // The callback of `write` gets the same error.
  process.stdout.on('error', () => {});
  const { values, positionals } = parseArgs({ allowPositionals: true, options: OPTIONS });
  const { help, schema, ...flags } = values;
  if (help) return console.log(USAGE);
  const [name = '', place, ...args] = positionals;
  const command = COMMANDS.get(name);
  const [min, max] = command?.arity ?? [0, 0];
  if (command === undefined || place === undefined || args.length < min || args.length > max) {
    console.error(USAGE);
    process.exitCode = 1;
    return;
  }
  const unknown = Object.keys(flags).find((flag) => !command.flags.includes(flag as keyof Flags));
  if (unknown !== undefined) throw new Error(`${name} has no option --${unknown}; see --help`);
  if (flags.follow && !isDatabase(place)) {
    throw new Error(
      '--follow requires a postgres:// URL, because a directory is read as it was when the command started',
    );
  }
  await withJournal(place, { schema, readOnly: READ_ONLY.has(name) }, async (journal) => {
    const broker = await openBroker({ journal });
    try {
      await command.run(broker, args, flags);
    } finally {
      await broker.close();
    }
  });
}
