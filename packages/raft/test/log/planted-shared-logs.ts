/** Planted bugs of the groups' shared log, which its scenario must catch. */
import { type Patch, withPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

export interface PlantedSharedLog {
  readonly name: string;
  readonly patch: Patch;
}

type Scenario = typeof import('./shared-log-scenario.ts');
const SCENARIO = new URL('./shared-log-scenario.ts', import.meta.url);

const file = 'packages/raft/src/shared-log/shared-log.ts';

export const plantedSharedLogs: readonly PlantedSharedLog[] = [
  {
    name: 'the shared log is not replayed',
    patch: { file, find: 'await this.#replay(log, () => true);', replace: '' },
  },
  {
    name: 'a checkpoint does not sync the segments',
    patch: { file, find: 'this.#persist(segment)', replace: 'Promise.resolve()' },
  },
  {
    name: 'a checkpoint syncs the segments without their buffered writes',
    patch: { file, find: 'await segment.syncFile();', replace: 'await segment.file.datasync();' },
  },
  {
    name: 'a checkpoint discards the writes of a failed group',
    patch: { file, find: 'if (this.#stranded.size > 0) this.#copyStranded(log);', replace: '' },
  },
  {
    name: 'a shared sync resolves without a marker',
    patch: { file, find: 'this.#marked.has(request.segment.group)', replace: 'true' },
  },
  {
    name: 'a marker is not synced',
    patch: {
      file: 'packages/raft/src/log/shared-log-marker.ts',
      find: '.close();\n  }\n  await fileSystem.syncDirectory(directory);',
      replace: '.close();\n  }',
    },
  },
  {
    name: 'a new segment is synced through the shared log',
    patch: { file, find: '!segment.needsOwnSync && ', replace: '' },
  },
];

export function findSharedLogBug(
  { name, patch }: PlantedSharedLog,
  options: SoakOptions,
): Promise<CaughtBug> {
  const attempt = withPatch<Scenario>(SCENARIO, patch, async ({ runSharedLog }, seed) => {
    try {
      await runSharedLog(seed);
      return undefined;
    } catch (error) {
      const { code, message } = Object(error);
      if (code !== 'RAFT_CORRUPT' && code !== 'ERR_ASSERTION') throw error;
      return { events: 0, message };
    }
  });
  return findPlantedBug(name, options, attempt);
}
