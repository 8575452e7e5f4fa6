/** The suites pass on correct implementations that provide every ability. */
import { fileSystemConformance, keyValueStoreConformance } from '@ds/storage/conformance';
import { describe, expect, it } from 'vitest';
import { LogStore } from './log-store.ts';
import { crashableSuite, storeSuite } from './subjects.ts';

describe('a file system that simulates power loss', () => {
  const { uncovered } = fileSystemConformance({
    describe,
    it,
    expect,
    ...crashableSuite((sound) => sound),
  });

  it('is tested against every rule', () => expect(uncovered).toEqual([]));
});

describe('a store with a log', () => {
  const { uncovered } = keyValueStoreConformance({
    describe,
    it,
    expect,
    ...storeSuite((fileSystem, directory) => new LogStore(fileSystem, directory)),
  });

  it('is tested against every rule', () => expect(uncovered).toEqual([]));
});
