import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type BackupRun, runBackup } from './backup-scenario.ts';

simulation(
  'a backup holds whole transactions, and every one acknowledged before it',
  { seeds: 4, minSeeds: 4, evidence: checkCoverage },
  (seed) => runBackup(seed),
);

/** Each run ends with one backup, so the others completed under load. */
function checkCoverage(runs: readonly BackupRun[]): void {
  expect(runs.reduce((total, run) => total + run.backups, 0)).toBeGreaterThan(2 * runs.length);
}
