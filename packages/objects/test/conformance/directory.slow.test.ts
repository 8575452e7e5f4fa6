import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SimDisk, seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { objectStoreConformance } from '../../src/conformance.ts';
import { openDirectoryObjects } from '../../src/index.ts';

const runner = { describe, it, expect, largeBytes: 600_000 };

describe('a directory on a simulated disk', () => {
  const open = (disk: SimDisk) =>
    openDirectoryObjects({ directory: 'objects', fileSystem: disk.fileSystem() });
  const { uncovered } = objectStoreConformance({
    ...runner,
    async create() {
      const disk = new SimDisk({ random: seededRandom(1) });
      return { disk, store: await open(disk), close() {} };
    },
    crash({ disk }) {
      disk.crash('none');
      return open(disk);
    },
  });
  it('has every capability', () => expect(uncovered).toEqual([]));
});

describe('a directory on a real disk', () => {
  objectStoreConformance({
    ...runner,
    async create() {
      const directory = mkdtempSync(join(tmpdir(), 'ds-objects-'));
      const store = await openDirectoryObjects({ directory });
      return {
        store,
        close: () => store.close().then(() => rmSync(directory, { recursive: true })),
      };
    },
  });
});
