import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { answerJob, runJob } from '../../src/index.ts';
import { resolveOptions } from '../../src/options.ts';

it('deprecated names still work', () => {
  expect(answerJob).toBe(runJob);
  const options = { directory: 'data', fileSystem: new MemoryFileSystem(), compactorPatienceMs: 7 };
  expect(resolveOptions(options).compactorTimeoutMs).toBe(7);
  expect(() => resolveOptions({ ...options, compactorTimeoutMs: 8 })).toThrow(TypeError);
});
