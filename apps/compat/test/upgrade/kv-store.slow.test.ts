/** Upgrades three `dskv-server` processes one at a time and rolls one back, with each of them as the leader in turn. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const NAMES = ['a', 'b', 'c'];
const SERVER = 'apps/kv-store/src/server.ts';
const PATIENT = { timeout: 60_000, interval: 100 };

let work: string;
let addresses: Record<string, string>;
let httpPorts: readonly number[];
const running = new Map<string, ChildProcess>();
/** The version of every acknowledged key. Its value is its name. */
const written = new Map<string, string | null>();

beforeEach(async () => {
  work = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
  writeFileSync(join(work, 'key'), 'a secret of more than 32 characters');
  addresses = await freeAddresses(NAMES);
  httpPorts = await reservePorts(NAMES.length);
  written.clear();
});

afterEach(() => {
  for (const child of running.values()) child.kill('SIGKILL');
  running.clear();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
});

const httpOf = (node: string): string => `127.0.0.1:${httpPorts[NAMES.indexOf(node)]}`;
const othersOf = (node: string): string[] => NAMES.filter((name) => name !== node);

function start(node: string, version: string, ...flags: string[]): void {
  const args = [
    join(work, `${version}.mjs`),
    ...flags,
    ...['--id', node, '--data', join(work, node), '--key-file', join(work, 'key')],
    ...['--http', httpOf(node), '--listen', new URL(addresses[node]!).host],
    ...othersOf(node).flatMap((peer) => ['--peer', `${peer}=${addresses[peer]}`]),
  ];
  running.set(node, spawn(process.execPath, args, { stdio: 'ignore' }));
}

/** Repeats a request until it succeeds, as it may not during a restart or an election. */
function ask(node: string, path: string, init: RequestInit = {}) {
  return vi.waitFor(async () => {
    const response = await fetch(`http://${httpOf(node)}${path}`, init);
    const body = await response.text();
    expect(response.ok, `${node}${path}: ${body}`).toBe(true);
    return { status: response.status, version: response.headers.get('etag'), body };
  }, PATIENT);
}

function makeLeader(node: string): Promise<void> {
  return vi.waitFor(async () => {
    const { leader } = JSON.parse((await ask(node, '/status')).body);
    if (leader === node) return;
    await fetch(`http://${httpOf(leader ?? node)}/leader?to=${node}`, { method: 'POST' });
    throw new Error(`the leader is ${leader}, not ${node}`);
  }, PATIENT);
}

/** Sends one write through both followers of each leader. The second is a duplicate. */
async function writeUnderEachLeader(stage: string): Promise<void> {
  for (const leader of NAMES) {
    await makeLeader(leader);
    const [first, second] = othersOf(leader) as [string, string];
    const { session } = JSON.parse((await ask(first, '/sessions', { method: 'POST' })).body);
    const key = `${stage}-${leader}`;
    const headers = { 'DS-Session': String(session), 'DS-Sequence': '1' };
    const put = { method: 'PUT', body: key, headers };
    const original = await ask(first, `/kv/${key}`, put);
    expect(original.status).toBe(201);
    expect(await ask(second, `/kv/${key}`, put)).toEqual(original);
    written.set(key, original.version);
  }
  for (const node of NAMES) {
    for (const [key, version] of written) {
      expect(await ask(node, `/kv/${key}`)).toEqual({ status: 200, version, body: key });
    }
  }
}

const TITLE = `a kv-store cluster of ${PREVIOUS_RELEASE} is upgraded one node at a time, and a node rolls back`;

test(TITLE, { timeout: 600_000 }, async (context) => {
  if (!hasRelease(PREVIOUS_RELEASE)) {
    const reason = `release ${PREVIOUS_RELEASE} is not in this clone: run git fetch --unshallow`;
    if (process.env.CI === 'true') throw new Error(reason);
    context.skip(reason);
  }
  const release = join(work, 'release');
  extractRelease(PREVIOUS_RELEASE, release, ['kv-store']);
  await bundle(join(release, SERVER), release, join(work, 'old.mjs'));
  await bundle(join(ROOT, SERVER), ROOT, join(work, 'new.mjs'));

  for (const node of NAMES) start(node, 'old', '--bootstrap');
  await writeUnderEachLeader('old');
  const steps = [...NAMES.map((node) => [node, 'new'] as const), ['a', 'old'] as const];
  for (const [node, version] of steps) {
    const child = running.get(node)!;
    child.kill('SIGTERM');
    expect(await once(child, 'close')).toEqual([0, null]);
    start(node, version);
    await writeUnderEachLeader(`${version}-${node}`);
  }
});
