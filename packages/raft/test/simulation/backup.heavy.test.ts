import { readFileSync } from 'node:fs';
import { World } from '@ds/sim';
import { simulation } from '@ds/sim/vitest';
import { expect, it, onTestFinished, vi } from 'vitest';
import { namesIn } from '../../src/node/markers.ts';
import { RaftNodeHandle } from '../../src/node/open-node.ts';
import {
  type BackupRun,
  openMember,
  PROGRAMS,
  restore,
  runBackups,
  runOn,
} from './backup-scenario.ts';
import { runServiceBackups, type ServiceBackupRun } from './service-backup-scenario.ts';

simulation(
  'a backup holds every command that was acknowledged before it, and restores as a new group',
  {
    seeds: 40,
    evidence(runs: readonly BackupRun[]) {
      expect(runs.reduce((sum, run) => sum + run.underWrites, 0)).toBeGreaterThan(0);
    },
  },
  runBackups,
);

simulation(
  'a backup of a busy service is of one instant, or fails, although leaders are killed meanwhile',
  {
    seeds: 40,
    evidence(runs: readonly ServiceBackupRun[]) {
      expect(runs.some((run) => run.killedMeanwhile > 0 && run.failed === 0)).toBe(true);
    },
  },
  runServiceBackups,
);

it('the simulation catches a backup without a linearizable read', async () => {
  const { read } = RaftNodeHandle;
  const planted = vi.spyOn(RaftNodeHandle, 'read');
  onTestFinished(() => planted.mockRestore());
  // The members of the first group read only for backups.
  planted.mockImplementation(async (node, options) => {
    const { appliedIndex } = node.core;
    return appliedIndex > 0 && appliedIndex < 1e6 ? appliedIndex : read(node, options);
  });

  const search = async () => {
    for (let seed = 4; seed <= 200; seed += 4) await runBackups(seed);
  };
  await expect(search()).rejects.toThrow('lacks an acknowledged command');
});

simulation(
  'a power loss at any disk call of a restore or its first start leaves the whole state or a refusal',
  { seeds: 20 },
  async (seed) => {
    const kind = seed % 2 === 0 ? 'object' : 'store';
    const backup = readFileSync(new URL(`../golden/backup-1-${kind}`, import.meta.url));
    const options = { ...PROGRAMS[kind], members: ['a'] };
    const outcomes = new Set<string>();

    for (let call = 0, phase = ''; phase !== 'serving'; call += 1) {
      const world = new World({ seed: seed * 1_000 + call });
      const { disk } = world.addNode('a', () => {});
      disk.failAt(disk.calls + call, 'crash');
      phase = 'restoring';
      world.restart('a', (host) => {
        const start = async () => {
          await restore(host, backup, ['a']);
          phase = 'restored';
          await openMember(host, options);
          phase = 'serving';
        };
        // The call that loses power throws.
        void Promise.allSettled([start()]);
      });
      await world.runFor(300);
      disk.clearFaults();

      const outcome = await runOn(world, 'a', async (host) => {
        // The restore had made nothing durable, so this host is like one on which it was never run.
        if (namesIn(host.fileSystem, 'data').length === 0) return 'untouched';
        return `${(await (await openMember(host, options)).query()).history}`;
      }).catch((error) => (/has not finished/.test(error.message) ? 'refused' : `${error}`));
      if (phase !== 'restoring') expect(outcome).toBe('1');
      if (outcome === 'untouched') expect(call).toBeLessThan(12);
      outcomes.add(outcome);
      world.crash('a');
      await world.close();
    }
    expect([...outcomes]).toEqual(['untouched', 'refused', '1']);
  },
);
