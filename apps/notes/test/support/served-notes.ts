import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import { type Notes, openNotes } from '../../src/open-notes.ts';
import { buildDemo } from './built-demo.ts';

/** Builds and serves the app for the tests of a suite. A test fails if a server or a page complains. */
export function servedNotes() {
  const directory = mkdtempSync(join(tmpdir(), 'ds-notes-'));
  const complaints: unknown[] = [];
  const complain = (complaint: unknown): void => void complaints.push(complaint);
  let built: Awaited<ReturnType<typeof buildDemo>>;
  let notes: Notes;
  let port: number;

  async function serve(): Promise<void> {
    notes = await openNotes({
      directory: mkdtempSync(join(directory, 'data-')),
      webDirectory: join(built.directory, 'web'),
      serverProgram: join(built.directory, 'server.js'),
      port,
      onFailure: complain,
    });
  }

  beforeAll(async () => {
    built = await buildDemo();
    port = (await freePorts(1))[0]!;
    await serve();
  }, 240_000);
  afterEach(() => expect(complaints.splice(0)).toEqual([]));
  afterAll(async () => {
    await notes?.close();
    built?.remove();
    rmSync(directory, { recursive: true, force: true });
  });

  return {
    visitAs: (name: string) => ({ url: notes.url, name, complain }),
    /** On the same port, as a restart without `--data` does. */
    async restartEmpty(): Promise<void> {
      await notes.close();
      await serve();
    },
  };
}
