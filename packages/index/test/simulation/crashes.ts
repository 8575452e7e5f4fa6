/**
 * An index on an LSM tree whose disk crashes, also during recovery. After each crash it must equal
 * an index rebuilt from its source: immediately if the source is in the same batches, and otherwise as
 * soon as its follower has caught up.
 */
import { deepStrictEqual } from 'node:assert/strict';
import { openJournal } from '@ds/journal';
import { jsonKv, openKv } from '@ds/kv';
import { drawInteger, drawOne, type Random, SimDisk, seededRandom } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { textOf, utf8 } from '../../src/encoding.ts';
import { commit, followJournal, followKv, type Index, type IndexChange } from '../../src/index.ts';
import { withSlowMerges } from '../slow-merges.ts';
import { SUBJECTS, type Subject } from './subjects.ts';

type Change = IndexChange<unknown, unknown>;
type AnyIndex = Index<unknown, unknown>;

interface Source {
  /** Changes the source, and lets the index follow. May throw when the disk crashes. */
  write(index: AnyIndex, changes: readonly Change[]): Promise<void>;
  catchUp(index: AnyIndex): Promise<void>;
  /** The changes that build the index from nothing. */
  content(store: KeyValueStore): Change[];
  close(): Promise<void>;
}

const ENTRIES = 24;

const SOURCES: Readonly<Record<string, (random: Random) => Promise<Source>>> = {
  batch: async (random) => ({
    write: (index, changes) =>
      commit(
        index.store,
        (tx) => {
          for (const change of changes)
            tx.put(utf8(`row/${JSON.stringify(change.id)}`), utf8(JSON.stringify(change)));
          index.update(tx, changes);
        },
        { durable: random() < 0.5 },
      ),
    catchUp: async () => {},
    content: (store) =>
      Array.from(store.range({ prefix: utf8('row/') }), ({ value }) => JSON.parse(textOf(value))),
    close: async () => {},
  }),

  async journal() {
    const journal = await openJournal({ store: new MemoryStore() });
    const history: Change[] = [];
    const catchUp = (into: AnyIndex): Promise<void> =>
      followJournal(journal, {
        into,
        once: true,
        consumer: 'index',
        map: ({ data }) => [data as Change],
      });
    return {
      async write(index, changes) {
        await journal.append([
          { stream: 'rows', records: changes.map((data) => ({ type: 'change', data })) },
        ]);
        history.push(...changes);
        await catchUp(index);
        await journal.retain('rows', { maxRecords: 1 });
      },
      catchUp,
      content: () => history,
      close: () => journal.close(),
    };
  },

  async kv(random) {
    const kv = jsonKv<{ id: unknown; value: unknown }>(
      await openKv({ store: new MemoryStore(), random }),
    );
    const history: Change[] = [];
    const keys = new Map<string, string>();
    const catchUp = (into: AnyIndex): Promise<void> =>
      followKv(kv, { into, prefix: '', once: true, flatMap: ({ value }) => [value] });
    return {
      async write(index, changes) {
        for (const change of changes) {
          // An entry moves between two keys, which a listing shows in either order.
          const name = JSON.stringify(change.id);
          const key = drawOne(random, [
            `a/${name}`,
            typeof change.id === 'string' ? change.id : `z/${name}`,
          ]);
          if (keys.has(name)) await kv.delete(keys.get(name)!);
          if (change.type === 'put') await kv.put(key, { id: change.id, value: change.value });
          keys.set(name, key);
          history.push(change);
        }
        await catchUp(index);
      },
      catchUp,
      content: () => history,
      close: () => kv.close(),
    };
  },
};

export const SOURCE_NAMES: readonly string[] = Object.keys(SOURCES);

export interface CrashOptions {
  readonly kind?: string;
  readonly source?: string;
  /** The one disk call that crashes. @default several random ones */
  readonly crashAt?: number;
  /** The number of writes. @default 16 */
  readonly steps?: number;
  /** The most random crashes. @default 3 */
  readonly crashes?: number;
}

function drawChanges(subject: Subject, random: Random): Change[] {
  return Array.from({ length: drawInteger(random, 1, 4) }, (): Change => {
    const id = subject.id(drawInteger(random, 0, ENTRIES));
    return random() < 0.25
      ? { type: 'delete', id }
      : { type: 'put', id, value: subject.value(random) };
  });
}

export function runCrashes(
  seed: number,
  options: CrashOptions = {},
): Promise<{ events: number; crashes: number }> {
  return withSlowMerges(async () => {
    const random = seededRandom(seed);
    const kind = options.kind ?? drawOne(random, ['text', ...Object.keys(SUBJECTS)]);
    const sourceName = options.source ?? drawOne(random, SOURCE_NAMES);
    const subject = SUBJECTS[kind]!;
    const source = await SOURCES[sourceName]!(random);
    const disk = new SimDisk({ random: seededRandom(seed + 1) });
    if (options.crashAt !== undefined) disk.failAt(options.crashAt, 'crash');
    for (let steps = options.steps ?? 16, isDone = false; !isDone;) {
      const { crashes } = disk.status();
      if (options.crashAt === undefined && crashes < (options.crashes ?? 3))
        disk.failAt(disk.calls + drawInteger(random, 0, 60), 'crash');
      try {
        const settings = { memtableBytes: 16_384, logPreallocateBytes: 0 };
        const store = await openLsmStore({
          directory: '/data',
          fileSystem: disk.fileSystem(),
          ...settings,
        });
        const { index, observe } = await subject.open(store);
        const check = async (): Promise<void> => {
          await source.catchUp(index);
          const rebuilt = await subject.open(new MemoryStore());
          await rebuilt.index.write(source.content(store));
          deepStrictEqual(
            observe(),
            rebuilt.observe(),
            `${kind} from ${sourceName} differs from a rebuild`,
          );
        };
        await check();
        while (steps-- > 0) await source.write(index, drawChanges(subject, random));
        await check();
        await store.close();
        isDone = true;
      } catch (error) {
        const isCrash =
          disk.status().crashes > crashes && (error as Error).name !== 'AssertionError';
        if (!isCrash) throw error;
      }
    }
    await source.close();
    return { events: disk.calls, crashes: disk.status().crashes };
  });
}
