/**
 * Mutation tests: replicated stores with one planted bug each, which the simulation must detect.
 * `npm run planted -- objects` prints the table.
 */

import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type Entry, type Kv, KvError, type Write } from '@ds/kv';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { override, type Plant } from './simulation/scenario.ts';

const RULES = 'packages/objects/src/replicated/safety-rules.ts';
const SCENARIO = new URL('./simulation/scenario.ts', import.meta.url);
const RESTORES = new URL('./simulation/restore-scenario.ts', import.meta.url);

interface Bug extends Plant {
  readonly patch?: Patch;
  /** Whether it takes the restore of a backup to expose it. */
  readonly needsRestores?: true;
}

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

export const PLANTS: Readonly<Record<string, Bug>> = {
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
  'one copy is enough': {
    patch: {
      file: RULES,
      find: 'nodes.length >= minReplicas && zones(nodes) >= wantedZones',
      replace: 'nodes.length > 0',
    },
  },
  'copies in one zone are enough': {
    patch: {
      file: RULES,
      find: 'nodes.length >= minReplicas && zones(nodes) >= wantedZones',
      replace: 'nodes.length >= minReplicas',
    },
  },
  'repair drops copies before their replacements exist': {
    patch: { file: RULES, find: 'if (wanted === 0 ||', replace: 'return true; if (' },
  },
  'the sweep removes a copy that a running repair has just made': {
    needsRestores: true,
    patch: { file: RULES, find: 'record.generation >= copy.generation && ', replace: '' },
  },
  'repair adopts a superseded copy, whose removal is on its way': {
    needsRestores: true,
    patch: {
      file: RULES,
      find: 'copy.generation > record.generation',
      replace: '!includesCopy(record.replicas, copy)',
    },
  },
  'repair ignores copies that are newer than a restored record': {
    needsRestores: true,
    patch: { file: RULES, find: 'copy.generation > record.generation', replace: 'false' },
  },
  'the chunks of an open upload count as orphans': {
    patch: {
      file: 'packages/objects/src/replicated/scrub-and-repair.ts',
      find: "blob, state === 'unknown'",
      replace: "blob, state === 'unknown' || state === 'open'",
    },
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

export function huntBug(name: string, bug: Bug, options: SoakOptions): Promise<CaughtBug> {
  const { patch = [], needsRestores } = bug;
  const attempt = needsRestores
    ? throwsWithPatch<typeof import('./simulation/restore-scenario.ts')>(
        RESTORES,
        patch,
        ({ runRestores }, seed) => runRestores(seed),
      )
    : throwsWithPatch<typeof import('./simulation/scenario.ts')>(
        SCENARIO,
        patch,
        ({ runObjects }, seed, isPlanted) => runObjects(seed, isPlanted ? bug : {}),
      );
  return findPlantedBug(name, options, attempt);
}
