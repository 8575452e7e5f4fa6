/**
 * Opens a store read-only while another process writes to it at full speed. A reader starts over
 * whenever the writer commits, so each burst of writes ends: the test's work is then bounded,
 * however little of a core the reader gets.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { KeyValueStore } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it } from 'vitest';
// @boundaries-ignore how tests build programs is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const OPENINGS = 60;

let folder: string;
let writer: ChildProcess | undefined;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ds-beside-'));
  const source = fileURLToPath(new URL('burst-writer.ts', import.meta.url));
  await build(program({ writer: source }, folder));
});
afterAll(() => {
  writer?.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

it.each(['lsm', 'btree'] as const)(
  'a reader of a store (%s) always opens, sees a consistent state, and never reports corruption',
  async (engine) => {
    const directory = join(folder, engine);
    const child = fork(join(folder, 'writer.mjs'), [engine, directory], { execArgv: [] });
    writer = child;
    const options = { directory, fileSystem: nodeFileSystem(), readOnly: true } as const;
    for (let i = 0; i < OPENINGS; i += 1) {
      child.send('burst');
      const [written] = await once(child, 'message');
      await using store: KeyValueStore = await (engine === 'lsm'
        ? openLsmStore(options)
        : openBtreeStore(options));
      const numbers = Array.from(store.range(), ({ value }) =>
        new DataView(value.buffer, value.byteOffset).getUint32(0),
      );
      expect(numbers.length).toBe(40);
      expect(new Set(numbers).size).toBe(1);
      expect(numbers[0]).toBeGreaterThanOrEqual(written);
    }
    child.kill('SIGKILL');
    await once(child, 'exit');
  },
  120_000,
);
