/** A cluster's backups and restored directories pass between this release and the previous one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { PREVIOUS_RELEASE as RELEASE } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-cluster.ts';

it.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `backups and restored directories pass between this release and ${RELEASE}`,
  { timeout: 300_000 },
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'ds-cluster-restore-'));
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    const [checkout, library] = [join(root, RELEASE), join(root, 'cluster.mjs')];
    extractRelease(RELEASE, checkout);
    await bundle(fileURLToPath(new URL('released-cluster.ts', import.meta.url)), checkout, library);
    const released: typeof current = await import(pathToFileURL(library).href);
    const file = join(root, 'shop.backup');
    const at = (directory: string) => ({ name: 'shop', directory: join(root, directory) });

    // Each generation restores the backup of the one before, and adds a key.
    const generations = [
      { restorer: undefined, runner: current },
      { restorer: released, runner: released },
      { restorer: released, runner: current },
      { restorer: current, runner: released },
      { restorer: current, runner: current },
    ];
    for (const [count, { restorer, runner }] of generations.entries()) {
      await restorer?.restoreCluster({ ...at(`generation-${count}`), file });
      await using cluster = await runner.openCluster(at(`generation-${count}`));
      expect(await cluster.entries('order/')).toHaveLength(count);
      await cluster.put(`order/${count}`, 'placed');
      await writeFile(file, cluster.backup());
    }

    // Empty members of the earlier release join a copy that was restored for all of them.
    const members = await freeAddresses(['a', 'b', 'c']);
    const settings = (self: string) => ({ ...at(self), self, members, key: 'k'.repeat(32) });
    await current.restoreCluster({ ...at('a'), file, members });
    await using a = await current.openCluster({
      ...settings('a'),
      onProblem() {},
    });
    await using b = await released.openCluster({ ...settings('b'), onProblem() {} });
    await using c = await released.openCluster({ ...settings('c'), onProblem() {} });
    await b.put('order/last', 'placed');
    for (const member of [a, b, c]) {
      expect(await member.entries('order/')).toHaveLength(generations.length + 1);
    }
  },
);
