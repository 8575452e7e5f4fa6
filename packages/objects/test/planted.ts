/**
 * Mutation tests: replicated stores with one planted bug each, which the simulation must detect.
 * `npm run planted -- objects` prints the table.
 */
import { type Entry, type Kv, KvError, type Write } from '@ds/kv';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { includesCopy } from '../src/replicated/records.ts';
import { runRestores } from './simulation/restore-scenario.ts';
import { override, type Plant, runObjects } from './simulation/scenario.ts';

/** Rewrites or drops the writes of a batch. */
function rewriting(rewrite: (write: Write, key: string) => Write | []): Plant {
  const batch =
    (sound: Kv): Kv['batch'] =>
    (writes) =>
      sound.batch(writes.flatMap((write) => rewrite(write, String(write.key))));
  return { wrapKv: (sound) => ({ ...sound, batch: batch(sound) }) };
}

function unconditional(write: Write): Write | [] {
  if (write.type === 'check') return [];
  const { if: _, ...rest } = write;
  return rest;
}

export const PLANTS: Readonly<Record<string, Plant>> = {
  'a copy is acknowledged before its bytes are synced': {
    wrapFileSystem: (sound) =>
      override(sound, {
        open: (path, options) =>
          override(
            sound.open(path, options),
            /partial-\d/.test(path) ? { async datasync() {} } : {},
          ),
      }),
  },
  'a copy is acknowledged before its name is synced': {
    wrapFileSystem: (sound) =>
      override(sound, {
        syncDirectory: async (path) =>
          /\/\w\w$/.test(path) ? undefined : sound.syncDirectory(path),
      }),
  },
  'one copy is enough': { rules: { isDurable: (_, nodes) => nodes.length > 0 } },
  'copies in one zone are enough': {
    rules: { isDurable: (_, nodes, minReplicas) => nodes.length >= minReplicas },
  },
  'repair drops copies before their replacements exist': {
    rules: { mayDropCopies: () => true },
  },
  'the sweep removes a copy that a running repair has just made': {
    scenario: runRestores,
    rules: {
      isSuperseded: ({ node, generation }, { replicas }) =>
        !replicas.some((each) => each.node === node && each.generation === generation),
    },
  },
  'repair adopts a superseded copy, whose removal is on its way': {
    scenario: runRestores,
    rules: { mayAdopt: (copy, { replicas }) => !includesCopy(replicas, copy) },
  },
  'repair ignores copies that are newer than a restored record': {
    scenario: runRestores,
    rules: { mayAdopt: () => false },
  },
  'the chunks of an open upload count as orphans': {
    rules: { isOrphan: (state) => state === 'unknown' || state === 'open' },
  },
  'an expired upload can be published': rewriting((write, key) =>
    key.startsWith('/u/') && write.type !== 'put' && write.if === 'exists'
      ? unconditional(write)
      : write,
  ),
  'a condition is not atomic with the write': rewriting((write, key) =>
    key.startsWith('/o/') ? unconditional(write) : write,
  ),
  'concurrent repairs overwrite each other': rewriting((write, key) =>
    key.startsWith('/c/') && write.type === 'put' ? unconditional(write) : write,
  ),
  'a replaced version gets no tombstone': rewriting((write, key) =>
    key.startsWith('/g/') && write.type === 'put' && write.value.includes('true' as never)
      ? []
      : write,
  ),
  'an uncertain write counts as failed': {
    wrapKv: (sound) => ({
      ...sound,
      batch: (writes) =>
        sound.batch(writes).catch((error: KvError) => {
          throw error.code === 'KV_UNCERTAIN'
            ? new KvError('KV_UNAVAILABLE', error.message)
            : error;
        }),
    }),
  },
  'a node answers from its last read, so a deleted object returns': {
    wrapKv(sound) {
      const cache = new Map<unknown, Entry | undefined>();
      const get: Kv['get'] = async (key) => {
        const cached = cache.get(key);
        if (cache.delete(key)) return cached;
        const entry = await sound.get(key);
        if (entry && String(key).startsWith('/o/')) cache.set(key, entry);
        return entry;
      };
      return { ...sound, get };
    },
  },
};

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const [name, plant] of Object.entries(PLANTS))
    bugs.push(await huntBug(name, plant, options));
  return { bugs };
}

export function huntBug(name: string, plant: Plant, options: SoakOptions): Promise<CaughtBug> {
  const { scenario = runObjects } = plant;
  return findPlantedBug(name, options, async (seed) => {
    try {
      await scenario(seed, plant);
      return undefined;
    } catch (error) {
      // The same seed must pass without the bug, or the failure proves nothing.
      const { events } = await scenario(seed);
      return { events, message: (error as Error).message };
    }
  });
}
