#!/usr/bin/env node
/**
 * The entry point of `npm run demo -- notes`. Starts the app and always cleans up.
 *
 * Exit codes: 0 on success, 1 if the clients diverged. The demo runner defines the others.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { styleText } from 'node:util';
import { runDemo, type Terminal } from '@ds/demo';
import { type Notes, openNotes } from '../open-notes.ts';
import { HELP, OPTIONS, type Options } from './options.ts';
import { runScenario } from './scenario.ts';

const webDirectory = fileURLToPath(new URL('./web', import.meta.url));
const serverProgram = fileURLToPath(new URL('./server.js', import.meta.url));

async function run(options: Options, terminal: Terminal): Promise<number> {
  const directory = openDirectory(options.data);
  try {
    return await (options.headless ? headless : stay)(options, directory.path, terminal);
  } finally {
    directory.remove();
  }
}

async function stay({ port }: Options, path: string, terminal: Terminal): Promise<number> {
  const { say } = terminal;
  // The servers retry by themselves. Ending the demo would delete the notes of a run without --data.
  const notes = await open(path, port, (error) => say(`${styleText('red', '!')} ${error}`));
  try {
    say(`Notes app: ${styleText(['bold', 'cyan'], notes.url)}`);
    say('Open it in two windows, and write in both. Kill your server while you type.');
    say(styleText('dim', 'Press Ctrl-C to stop.'));
    await terminal.interrupted;
    return 0;
  } finally {
    await notes.close();
  }
}

async function headless(options: Options, path: string, terminal: Terminal): Promise<number> {
  const { say, signal } = terminal;
  const pictures = options.screenshot === undefined ? undefined : resolve(options.screenshot);
  if (pictures !== undefined) mkdirSync(pictures, { recursive: true });
  const failures: string[] = [];
  const result = await runScenario({
    open: () => open(path, options.port, (error) => failures.push(String(error))),
    tell: (step) => say(`${styleText('green', '*')} ${step}`),
    pictures,
    signal,
  });
  const complaints = [...result.complaints, ...failures];
  for (const complaint of complaints) say(`${styleText('red', '!')} ${complaint}`);
  const good = result.survivedRestart && complaints.length === 0;
  say(good ? styleText('green', 'Nothing was lost.') : styleText('red', 'The demo failed.'));
  if (options.json) process.stdout.write(`${JSON.stringify({ ...result, complaints, good })}\n`);
  return good ? 0 : 1;
}

function open(path: string, port: number, onFailure: (error: unknown) => void): Promise<Notes> {
  return openNotes({ directory: path, webDirectory, serverProgram, port, onFailure });
}

/** A fresh temporary directory that is removed at the end, or the one the user wants to keep. */
function openDirectory(data: string | undefined): { path: string; remove(): void } {
  if (data !== undefined) return { path: resolve(data), remove() {} };
  const path = mkdtempSync(join(tmpdir(), 'ds-notes-'));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}

await runDemo({ help: HELP, options: OPTIONS, run });
