/** Runs the KeyValueStore conformance suite on a simulated disk, in memory and on real files. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SimDisk, seededRandom } from '@ds/sim';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { keyValueStoreConformance } from '@ds/storage/conformance';
import { MemoryFileSystem } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { describe, expect, it } from 'vitest';

/** How an engine is opened, with limits that differ from its defaults. */
export type OpenEngine<Limits> = (
  place: Partial<Limits> & { readonly fileSystem: FileSystem; readonly directory: string },
) => Promise<KeyValueStore>;

export interface EngineRules<Limits> {
  open: OpenEngine<Limits>;
  /** Limits small enough to trigger all background work frequently. */
  readonly tiny: Partial<Limits>;
  /** Flips bits in the stored entries of the closed store in `directory`. */
  corrupt(disk: SimDisk, directory: string): void;
}

interface OnDisk {
  store: KeyValueStore;
  readonly disk: SimDisk;
  close(): Promise<void>;
}

/** Runs the suite with default and tiny limits, under power loss, I/O errors and corruption. */
export function describeRules<Limits>({ open, tiny, corrupt }: EngineRules<Limits>): void {
  const defaults: Partial<Limits> = {};
  let seed = 1;
  for (const [name, limits] of Object.entries({
    'with the defaults': defaults,
    'with tiny limits': tiny,
  })) {
    const openOn = (disk: SimDisk): Promise<KeyValueStore> =>
      open({ ...limits, fileSystem: disk.fileSystem(), directory: 'store' });
    describe(name, () => {
      const { uncovered } = keyValueStoreConformance<OnDisk>({
        describe,
        it,
        expect,
        async create() {
          const disk = new SimDisk({ random: seededRandom(seed++) });
          const store = await openOn(disk);
          const subject: OnDisk = { store, disk, close: () => subject.store.close() };
          return subject;
        },
        async reopen(subject) {
          await subject.store.close();
          subject.store = await openOn(subject.disk);
          return subject.store;
        },
        async crash(subject) {
          subject.disk.crash();
          subject.store = await openOn(subject.disk);
          return subject.store;
        },
        failNextSync({ disk }) {
          let isDue = true;
          disk.onCall(({ operation }) => {
            if (!isDue || operation !== 'datasync') return 'ok';
            isDue = false;
            return 'fail';
          });
        },
        async corrupt(subject) {
          await subject.store.close();
          corrupt(subject.disk, 'store');
          subject.store = await openOn(subject.disk);
          return subject.store;
        },
      });

      it('covers every rule', () => expect(uncovered).toEqual([]));
    });
  }

  describe('in memory', () => {
    keyValueStoreConformance({
      describe,
      it,
      expect,
      steps: 1000,
      async create() {
        const place = { fileSystem: new MemoryFileSystem(), directory: 'store' };
        const store = await open({ ...defaults, ...place });
        return { store, close: () => store.close() };
      },
    });
  });
}

interface OnFiles {
  store: KeyValueStore;
  readonly directory: string;
  close(): Promise<void>;
}

export function describeRulesOnFiles<Limits>({
  open,
  tiny,
}: Pick<EngineRules<Limits>, 'open' | 'tiny'>): void {
  const openIn = (directory: string): Promise<KeyValueStore> =>
    open({ ...tiny, directory, fileSystem: nodeFileSystem() });
  describe('on files', () => {
    keyValueStoreConformance<OnFiles>({
      describe,
      it,
      expect,
      steps: 500,
      async create() {
        const directory = mkdtempSync(join(tmpdir(), 'engine-rules-'));
        const store = await openIn(directory);
        const subject: OnFiles = {
          store,
          directory,
          async close() {
            await subject.store.close();
            rmSync(directory, { recursive: true });
          },
        };
        return subject;
      },
      async reopen(subject) {
        await subject.store.close();
        subject.store = await openIn(subject.directory);
        return subject.store;
      },
    });
  });
}
