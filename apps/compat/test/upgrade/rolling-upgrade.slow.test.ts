/** Upgrades three `@ds/cluster` processes one at a time and rolls them back, while all of them write. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import type { Kind, Replica, Report } from './member.ts';

const NAMES = ['a', 'b', 'c'];
const KINDS = ['put', 'lock', 'append', 'batch', 'ttl', 'kv'] as const;
/** Acknowledged writes of each kind that every member adds at each stage of the upgrade. */
const WRITES_PER_STAGE = 5;
const PATIENT = { timeout: 180_000, interval: 100 };

let work: string;
const running = new Map<string, { child: ChildProcess; version: string }>();
const acknowledged: { kind: Kind; id: string }[] = [];

beforeEach(() => {
  work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
  acknowledged.length = 0;
});

afterEach(() => {
  for (const { child } of running.values()) child.kill('SIGKILL');
  running.clear();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});

let starts = 0;

function start(self: string, version: string, members: Record<string, string>): void {
  const key = 'a secret of more than 32 characters';
  // A stall must not cost a member its lock.
  const lease = { leaseMs: 60_000 };
  const options = { name: 'upgrade', self, members, key, directory: join(work, self), ...lease };
  const bootstrap = !existsSync(options.directory);
  const args = [JSON.stringify([`${self}-${(starts += 1)}`, { ...options, bootstrap }])];
  const child = fork(join(work, `${version}.mjs`), args, { execArgv: [] });
  child.on('message', (report: Report) => {
    if (report.kind !== 'replica') acknowledged.push(report);
  });
  running.set(self, { child, version });
}

async function stop(self: string): Promise<void> {
  const { child } = running.get(self)!;
  child.send('exit');
  expect(await once(child, 'close')).toEqual([0, null]);
  running.delete(self);
}

/** Waits until every running member has completed more writes of every kind. */
async function progress(): Promise<void> {
  const from = acknowledged.length;
  await vi.waitFor(() => {
    const recent = acknowledged.slice(from);
    for (const [self, { version }] of running) {
      for (const kind of KINDS) {
        const { length } = recent.filter((ack) => ack.kind === kind && ack.id.startsWith(self));
        expect(length, `${kind} on ${self} (${version})`).toBeGreaterThanOrEqual(WRITES_PER_STAGE);
      }
    }
  }, PATIENT);
}

/** Ends the load and reads each member's own copy of the data. */
function readReplicas(): Promise<Replica[]> {
  const read = ({ child }: { child: ChildProcess }): Promise<Replica> =>
    new Promise((resolve) => {
      child.on('message', function onReport(report: Report) {
        if (report.kind !== 'replica') return;
        child.off('message', onReport);
        resolve(report.replica);
      });
      child.send('read');
    });
  return Promise.all([...running.values()].map(read));
}

const TITLE = `a rolling upgrade from ${PREVIOUS_RELEASE} and its rollback, under load, lose no acknowledged write`;

test(TITLE, async (context) => {
  const release = PREVIOUS_RELEASE;
  if (!hasRelease(release)) {
    const reason = `release ${release} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  const program = join(import.meta.dirname, 'member.ts');
  extractRelease(release, join(work, 'release'));
  await bundle(program, join(work, 'release'), join(work, `${release}.mjs`));
  await bundle(program, ROOT, join(work, 'new.mjs'));
  const members = await freeAddresses(NAMES);

  for (const self of NAMES) start(self, release, members);
  await progress();
  for (const version of ['new', release]) {
    for (const self of NAMES) {
      await stop(self);
      await progress();
      start(self, version, members);
      await progress();
    }
  }

  await readReplicas();
  await vi.waitFor(async () => {
    const entries = (await readReplicas()).flatMap((replica) => replica.entries);
    expect(entries.filter(({ key }) => key.startsWith('short/'))).toEqual([]);
  }, PATIENT);
  const [replica, ...others] = await readReplicas();
  expect(others).toEqual([replica, replica]);

  const { entries, journal, kv } = replica!;
  const under = (prefix: string): unknown[] =>
    entries.filter(({ key }) => key.startsWith(prefix)).map(({ value }) => value);
  const stored: [Kind, unknown[]][] = [
    ['put', under('put/')],
    ['lock', under('list').flat()],
    ['append', journal.map(({ data }) => data)],
    ['batch', under('left/')],
    ['batch', under('right/')],
    ['ttl', under('long/')],
    ['kv', [...kv]],
  ];
  // Members finish their writes before they exit, so each write is acknowledged and stored once.
  for (const [kind, found] of stored) {
    const ids = acknowledged.filter((ack) => ack.kind === kind).map(({ id }) => id);
    expect(found.sort(), kind).toEqual(ids.sort());
  }
});
