/** Planted bugs in a backup's second read, which the scenario of a busy service must catch. */
import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';

export interface PlantedBackup {
  readonly name: string;
  readonly patch: Patch;
}

type Scenario = typeof import('./service-backup-scenario.ts');
const SCENARIO = new URL('./service-backup-scenario.ts', import.meta.url);

const file = 'packages/raft/src/backup/begin-backup.ts';

export const plantedBackups: readonly PlantedBackup[] = [
  {
    name: 'a backup trusts the hold, and ignores its second read',
    patch: { file, find: 'transfer?.header.index === secondReads[at]?.index', replace: 'true' },
  },
  {
    name: 'a group is read again before the others have their snapshots',
    patch: [
      {
        file,
        find: 'return ready && Transfer.begin({ ...source, ready });',
        replace: `const transfer = ready && (await Transfer.begin({ ...source, ready }));
          source.secondRead = read(source, 'end');
          return transfer;`,
      },
      { file, find: "(source) => read(source, 'end')", replace: '(source) => source.secondRead' },
    ],
  },
];

export function findBackupBug(
  { name, patch }: PlantedBackup,
  options: SoakOptions,
): Promise<CaughtBug> {
  const attempt = throwsWithPatch<Scenario>(SCENARIO, patch, (scenario, seed) =>
    scenario.runServiceBackups(seed),
  );
  return findPlantedBug(name, options, attempt);
}
