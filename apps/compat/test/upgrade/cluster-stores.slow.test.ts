/** Stores in a cluster of which one member still runs the previous release. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { openCluster } from '@ds/cluster';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const TOPOLOGIES = ['raft', 'single-leader', 'leaderless'] as const;
const PATIENT = { timeout: 120_000, interval: 100 };

/** Repeats a call that times out, as it may while a store elects its leader. */
function retrying<T>(call: () => Promise<T>): Promise<T> {
  return call().catch((error) => {
    if (error.code !== 'KV_UNCERTAIN' && error.code !== 'KV_UNAVAILABLE') throw error;
    return pause(100).then(() => retrying(call));
  });
}

const TITLE = `a member of ${PREVIOUS_RELEASE} holds replicas beside current ones, and upgrades`;

test(TITLE, async (context) => {
  if (!hasRelease(PREVIOUS_RELEASE)) {
    const reason = `release ${PREVIOUS_RELEASE} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  const work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  const program = join(work, 'old.mjs');
  extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
  await bundle(join(import.meta.dirname, 'idle-member.ts'), join(work, 'release'), program);
  const members = await freeAddresses(['a', 'b', 'c']);
  const key = 'a secret of more than 32 characters';
  const optionsOf = (self: string) => ({
    name: 'mixed',
    bootstrap: true,
    self,
    members,
    key,
    directory: join(work, self),
  });
  const open = (self: string) => openCluster({ ...optionsOf(self), onProblem: () => {} });

  const old = fork(program, [JSON.stringify(optionsOf('a'))], { execArgv: [] });
  onTestFinished(() => void old.kill('SIGKILL'));
  await once(old, 'message');
  await using b = await open('b');
  await using _c = await open('c');
  const create = async (topology: (typeof TOPOLOGIES)[number]) => {
    const store = await b.store(topology, { topology });
    await retrying(() => store.put('k', topology));
  };
  await Promise.all(TOPOLOGIES.map(create));
  await b.put('after', 'the stores');
  old.send('after');
  expect((await once(old, 'message'))[0]).toBe('the stores');
  await vi.waitFor(async () => {
    await b.stores.settle();
    const { stores } = await b.stores.status();
    const serving = stores.map(({ replicas }) => replicas.filter(({ isServing }) => isServing));
    expect(serving.map(({ length }) => length)).toEqual([3, 3, 3]);
  }, PATIENT);

  old.kill('SIGKILL');
  await once(old, 'close');
  await using a = await open('a');
  // `settle` waits only briefly for a member to register, and `status` for its report.
  await vi.waitFor(async () => {
    await a.stores.settle();
    const { stores } = await b.stores.status();
    expect(stores.map(({ replicas }) => replicas.length)).toEqual([3, 3, 3]);
  }, PATIENT);
  for (const topology of TOPOLOGIES) {
    const store = await a.store(topology, undefined, { encoding: 'text' });
    expect((await retrying(() => store.get('k')))?.value).toBe(topology);
  }
});
