import { statfsSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { nodeFileSystem } from '../../src/node-file-system.ts';

vi.mock('node:fs', async (original) => ({ ...(await original<object>()), statfsSync: vi.fn() }));

it.each([{ bsize: 2 ** 20, frsize: 4_096 }, { bsize: 4_096 }, { bsize: 4_096, frsize: 0 }])(
  'a volume with %j has blocks of 4 KiB',
  (sizes) => {
    vi.mocked(statfsSync).mockReturnValue({ ...sizes, blocks: 10, bavail: 1 } as never);
    const fileSystem = nodeFileSystem();
    expect([fileSystem.volumeBytes!('.'), fileSystem.freeBytes!('.')]).toEqual([40_960, 4_096]);
  },
);
