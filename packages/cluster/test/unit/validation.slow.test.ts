import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sweepValidation } from '@ds/internal/sweep';
import { afterAll } from 'vitest';
import * as cluster from '../../src/index.ts';
// `store()` imports this on first use, and compiling it must not count as a call that hangs.
import '../../src/stores/host/host.ts';
import { freeAddress } from '../free-address.ts';

const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
const started = process.cwd();
// Some invalid arguments are relative directories, which get created here.
process.chdir(data);
afterAll(() => {
  process.chdir(started);
  rmSync(data, { recursive: true, force: true });
});
let opened = 0;
const token = 'a token of more than 32 characters';
const members = { a: await freeAddress() };
const served = await cluster.openCluster({
  name: 'served',
  bootstrap: true,
  self: 'a',
  directory: join(data, 'served'),
  onProblem: () => {},
  members,
  token,
  key: 'a secret of more than 32 characters',
});
afterAll(() => served.close());

/** The first signal is for the valid call. Some invalid calls wait until theirs aborts. */
function signals(): () => AbortSignal {
  let calls = 0;
  return () => AbortSignal.timeout(calls++ === 0 ? 25_000 : 2_000);
}
const [connecting, adding, removing] = [signals(), signals(), signals()];

sweepValidation(cluster, {
  ClusterError: 'constructed only by the package',
  collection: { args: () => [{ prefix: 'user/', ttlMs: 1_000 }] },
  openCollections: 'needs a running cluster; collections.heavy.test.ts checks its arguments',
  forceNewCluster: {
    args: async () => {
      opened += 1;
      const options = { name: 'shop', self: 'a', directory: join(data, String(opened)) };
      const member = await cluster.openCluster(options);
      await member.put('key', 1);
      await member.close();
      return [options];
    },
  },
  restoreCluster: {
    args: async () => {
      opened += 1;
      const file = join(data, `${opened}.backup`);
      await writeFile(file, served.backup());
      return [{ file, name: 'shop', directory: join(data, String(opened)) }];
    },
  },
  connectCluster: {
    args: () => [{ members, token, signal: connecting() }],
    close: (client: cluster.ClusterHandle) => client.close(),
  },
  openCluster: {
    args: () => {
      opened += 1;
      return [{ name: 'shop', self: 'a', directory: join(data, String(opened)) }];
    },
    methods: {
      get: { args: () => ['key'] },
      entry: { args: () => ['key'] },
      entries: { args: () => ['k'] },
      put: { args: () => ['key', { any: 'value' }, {}], anyKey: ['1'] },
      delete: { args: () => ['key', {}] },
      lock: { args: () => ['name', () => 'done', {}] },
      tryLock: { args: () => ['name', () => 'done', {}] },
      lockHolder: { args: () => ['name', {}] },
      batch: { args: () => [[{ type: 'delete', key: 'key' }], {}] },
      lead: { args: () => ['name', () => 'done', {}] },
      watch: { args: () => ['k', {}] },
      store: { args: () => ['s', { topology: 'single' }, {}] },
      objects: { args: () => ['o', {}] },
      members: { args: () => [] },
      status: { args: () => [] },
      backup: { args: () => [{}] },
      ring: { args: () => [] },
      add: { args: () => ['a', { signal: adding() }] },
      remove: { args: () => ['b', { signal: removing() }] },
    },
    close: (opened: cluster.MemberHandle) => opened.close(),
  },
});
