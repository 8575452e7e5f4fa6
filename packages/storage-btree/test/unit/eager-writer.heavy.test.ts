/** A writer that never awaits its writes. */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';

const MIB = 1024 * 1024;
const WRITES = 100;

it('a burst of unawaited writes leaves logs that can be recovered', async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'ds-eager-'));
  const [running, killed] = [join(scratch, 'running'), join(scratch, 'killed')];
  const open = (directory: string): ReturnType<typeof openBtreeStore> =>
    openBtreeStore({ directory, fileSystem: nodeFileSystem() });
  try {
    const store = await open(running);
    const value = new Uint8Array(MIB);
    const written = Array.from({ length: WRITES }, (_, i) =>
      store.write([{ type: 'put', key: Uint8Array.of(i % 5), value: value.fill(i) }]),
    );
    // Copy the files as a crash at this moment would leave them.
    cpSync(running, killed, { recursive: true });
    const logs = readdirSync(killed).filter((name) => name.includes('log'));
    const sizes = logs.map((name) => statSync(join(killed, name)).size);
    expect(Math.max(...sizes)).toBeLessThan(80 * MIB);
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBeGreaterThan(WRITES * MIB);
    await Promise.all(written);
    await store.close();
    await using again = await open(killed);
    const found = Array.from({ length: 5 }, (_, i) => again.get(Uint8Array.of(i))?.[0]);
    expect(found).toEqual([95, 96, 97, 98, 99]);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
});
