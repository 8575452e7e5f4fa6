#!/usr/bin/env node
/** `npx @ds/saga`: looks after the sagas of a running program, through its `operatorPage`. */
import { parseArgs } from 'node:util';
import type { Entry } from './driver/run-index.ts';
import type { RunStatus } from './driver/run-status.ts';
import type { HistoryEntry } from './driver/sagas.ts';
import type { Call } from './operators/calls.ts';

const USAGE = `usage: ds-saga COMMAND, with DS_SAGA_TOKEN set to the token of the program's operatorPage

  list [STATE]            parked (those that need help), ready, asleep, waiting or ended
  show ID                 how a saga stands
  history ID              all that happened to it, as JSON lines
  retry ID                tries again what is parked
  skip ID STEP [RESULT]   a parked step was seen to by hand; RESULT is JSON
  compensate ID [REASON]  undoes a parked saga
  give-up ID [REASON]     leaves a parked saga as it is
  cancel ID [REASON]      undoes a saga that runs
  signal ID NAME [DATA]   hands it what it waits for; DATA is JSON

  --at URL                where the page is: http://127.0.0.1:7300, or DS_SAGA_URL
  --json                  prints list and show as JSON`;

type Command = (...args: string[]) => Call;

function json(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    throw new Error(`${text} is no JSON; a text has quotes of its own: '"paid"'`);
  }
}

/** What each command asks for, and how many arguments it needs at least and takes at most. */
const COMMANDS: Readonly<Record<string, readonly [least: number, most: number, Command]>> = {
  list: [
    0,
    1,
    (state = 'parked') => ({ do: 'list', state: state as Entry['state'], limit: 10_000 }),
  ],
  show: [1, 1, (id) => ({ do: 'show', id: id! })],
  history: [1, 1, (id) => ({ do: 'history', id: id! })],
  retry: [1, 1, (id) => ({ do: 'retry', id: id! })],
  skip: [2, 3, (id, step, result) => ({ do: 'skip', id: id!, step: step!, result: json(result) })],
  compensate: [1, 2, (id, reason) => ({ do: 'compensate', id: id!, reason: reason! })],
  'give-up': [1, 2, (id, reason) => ({ do: 'giveUp', id: id!, reason: reason! })],
  cancel: [1, 2, (id, reason) => ({ do: 'cancel', id: id!, reason: reason! })],
  signal: [2, 3, (id, name, data) => ({ do: 'signal', id: id!, name: name!, payload: json(data) })],
};

run(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});

async function run(args: readonly string[]): Promise<void> {
  const { positionals, values } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { at: { type: 'string' }, json: { type: 'boolean' }, help: { type: 'boolean' } },
  });
  if (values.help) return console.log(USAGE);
  const [name = '', ...rest] = positionals;
  const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
  if (!command || rest.length < command[0] || rest.length > command[1]) throw new Error(USAGE);
  const result = await ask(values.at, command[2](...rest));
  if (name === 'history') {
    for (const event of result as HistoryEntry[]) console.log(JSON.stringify(event));
  } else if (values.json) console.log(JSON.stringify(result));
  else if (name === 'list') console.log(listOf(result as Entry[]));
  else if (name === 'show') console.log(formatStatus(result as RunStatus));
  else console.log('done');
}

async function ask(
  at = process.env.DS_SAGA_URL ?? 'http://127.0.0.1:7300',
  call: Call,
): Promise<unknown> {
  const headers = { authorization: `Bearer ${process.env.DS_SAGA_TOKEN ?? ''}` };
  let response: Response;
  try {
    response = await fetch(at, { method: 'POST', headers, body: JSON.stringify(call) });
  } catch (error) {
    const { cause = error } = error as Error;
    throw new Error(`no program answers at ${at}: ${(cause as Error).message}`);
  }
  const { result, error } = (await response.json()) as { result?: unknown; error?: string };
  if (error !== undefined) throw new Error(error);
  return result;
}

function timeOf(ms: number): string {
  return ms > 0 ? new Date(ms).toISOString() : '-'.padEnd(24);
}

function listOf(entries: readonly Entry[]): string {
  return entries.map(({ id, atMs }) => `${timeOf(atMs)}  ${id}`).join('\n') || 'none';
}

function formatStatus(status: RunStatus): string {
  const { id, saga, version, round, state, ending, cause, startedAtMs, steps, parked } = status;
  const problems = parked.map(
    ({ step, error }) => `needs help: ${step || 'all of it'}: ${error.message}`,
  );
  const again = round > 1 ? `, round ${round}` : '';
  return [
    `${id}: ${saga} ${version}${again}, ${ending ?? state}, began ${timeOf(startedAtMs)}`,
    ...(cause ? [`why: ${cause.message}`] : []),
    ...Object.entries(steps).map(([step, progress]) => `  ${progress.padEnd(8)} ${step}`),
    ...problems,
  ].join('\n');
}
