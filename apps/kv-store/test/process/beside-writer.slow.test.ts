/** Opens a store read-only while another process writes to it continuously. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { KeyValueStore, StorageError } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, it } from 'vitest';
// @boundaries-ignore how tests build programs is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const OPENINGS = 60;
/** The minimum number of successful reads, each of a different state. */
const LEAST_SEEN = 10;

let folder: string;
let writer: ChildProcess | undefined;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ds-beside-'));
  const source = fileURLToPath(new URL('endless-writer.ts', import.meta.url));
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
    const child = spawn(process.execPath, [join(folder, 'writer.mjs'), engine, directory], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    writer = child;
    await once(child.stdout, 'data');
    const options = { directory, fileSystem: nodeFileSystem(), readOnly: true } as const;
    const seen = new Set<number>();
    // How many reads race with a write depends on the machine.
    for (let i = 0; i < OPENINGS || seen.size < LEAST_SEEN; i += 1) {
      const store: KeyValueStore = await (engine === 'lsm'
        ? openLsmStore(options)
        : openBtreeStore(options));
      try {
        const numbers = Array.from(store.range(), ({ value }) =>
          new DataView(value.buffer, value.byteOffset).getUint32(0),
        );
        expect(numbers.length).toBe(40);
        expect(new Set(numbers).size).toBe(1);
        seen.add(numbers[0]!);
      } catch (error) {
        // A B+tree's pages may have been overwritten since it was opened.
        expect((error as StorageError).code, String(error)).toBe('STORAGE_CHANGED');
        expect(engine).toBe('btree');
      }
      await store.close();
    }
    child.kill('SIGKILL');
    await once(child, 'exit');
  },
  120_000,
);
