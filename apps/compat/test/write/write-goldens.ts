/** Adds the goldens that the release in DS_RELEASE lacks. Existing ones are never overwritten. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
// @boundaries-ignore the cache's tests know how to start a server
import { RedisServer } from '../../../../packages/cache/test/redis/redis-server.ts';
// @boundaries-ignore the journal's tests know how to start a server
import { startPostgres } from '../../../../packages/journal/test/postgres/server.ts';
import type { Format } from '../formats/format.ts';
import * as formats from '../formats/index.ts';
import {
  checkGolden,
  checksums,
  GOLDEN,
  MANIFEST,
  pack,
  temporaryDirectory,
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

function writeAll<Context>(all: readonly Format<Context>[], start: () => Promise<Context>): void {
  for (const format of all) {
    it(`${release}/${format.name}`, async ({ skip }) => {
      const golden = join(GOLDEN, release, format.name);
      skip(existsSync(golden), 'exists; golden files are never overwritten');
      const [context, data, staged] = [await start(), temporaryDirectory(), temporaryDirectory()];
      pack(data, await format.write(data, context), staged);
      // The release must pass the check itself before anything is added.
      await checkGolden(format, staged, context);
      cpSync(staged, golden, { recursive: true, force: false, errorOnExist: true });
      const lines = checksums(release, format.name);
      appendFileSync(join(GOLDEN, release, MANIFEST), `${lines.join('\n')}\n`);
    });
  }
}

writeAll(formats.LIBRARY_FORMATS, async () => undefined);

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
