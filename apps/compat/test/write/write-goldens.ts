/** Adds the goldens that the release in DS_RELEASE lacks. Existing ones are never overwritten. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
// @boundaries-ignore the cache's tests know how to start a server
import { RedisServer } from '../../../../packages/cache/test/redis/redis-server.ts';
// @boundaries-ignore the journal's tests know how to start a server
import { startPostgres } from '../../../../packages/journal/test/postgres/server.ts';
import type { Format } from '../formats/format.ts';
import * as formats from '../formats/index.ts';
import { packPath, writePack } from '../packs/pack.ts';
import {
  checkGolden,
  checksums,
  createGolden,
  formatsIn,
  GOLDEN,
  GOLDENS,
  MANIFEST,
} from '../stored/golden-files.ts';

// Sagas store the stack traces of failed steps, which would hold this machine's paths.
Error.stackTraceLimit = 0;

const checkout = process.env.DS_RELEASE!;
const git = (...args: string[]) => execFileSync('git', ['-C', checkout, ...args]).toString();
const release = process.env.DS_RECORD ?? '';
if (!release) throw new Error('DS_RECORD must be the version to record, such as 0.3.0');
// A new format is defined in apps/compat before its golden exists.
const product = ['packages', 'apps', ':!apps/compat'];
if (git('status', '--porcelain', '--untracked-files=no', '--', ...product) !== '') {
  throw new Error(`${checkout} has uncommitted changes; use a clean checkout`);
}

const files = new Map(GOLDENS.get(release));

function writeAll<Context>(all: readonly Format<Context>[], start: () => Promise<Context>): void {
  for (const format of all) {
    it(`${release}/${format.name}`, async ({ skip }) => {
      skip(formatsIn(files).includes(format.name), 'exists; golden files are never overwritten');
      const context = await start();
      const golden = await createGolden(format, context);
      // The release must pass the check itself before anything is added.
      await checkGolden(format, golden, context);
      for (const [path, content] of golden) files.set(path, content);
      const manifest = `${files.get(MANIFEST) ?? ''}${checksums(golden).join('\n')}\n`;
      files.set(MANIFEST, Buffer.from(manifest));
      writePack(packPath(GOLDEN, release), files);
    });
  }
}

// In that golden, an editor has created a map entry, which editors no longer do.
const libraries = formats.LIBRARY_FORMATS.filter(({ name }) => name !== 'crdt-editor-entry');
writeAll(libraries, async () => undefined);

if (existsSync(join(checkout, 'packages/kv'))) writeAll(formats.KV_FORMATS, async () => undefined);

const hasRaftStores = ['packages/raft-store', 'packages/cluster/src/raft-store'].some((folder) =>
  existsSync(join(checkout, folder)),
);

if (existsSync(join(checkout, 'packages/cluster/src/stores'))) {
  // That golden is interrupted at a commit record, which a Raft store does not write.
  const writable = formats.CLUSTER_STORE_FORMATS.filter(
    ({ name }) => !hasRaftStores || name !== 'cluster-stores-interrupted',
  );
  writeAll(writable, async () => undefined);
}

if (hasRaftStores) writeAll(formats.RAFT_STORE_FORMATS, async () => undefined);

writeAll(formats.PROGRAM_FORMATS, async () => ({
  server: join(checkout, 'apps/kv-store/dist/server.js'),
  dskv: join(checkout, 'apps/kv-store/dist/dskv.js'),
  journal: join(checkout, 'packages/journal/dist/bin.js'),
  project: join(checkout, 'packages/journal'),
}));

writeAll(formats.POSTGRES_FORMATS, async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  return server;
});

writeAll(formats.REDIS_FORMATS, async () => {
  const server = await RedisServer.start();
  onTestFinished(() => server.close());
  return server;
});
