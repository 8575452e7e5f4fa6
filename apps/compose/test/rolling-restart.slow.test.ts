/** Three real processes are stopped and started in turn, while this one uses their cache and limiter. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterCache } from '@ds/cache/cluster';
import { connectRing } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openWebSocketTransport } from '@ds/transport-ws';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../scripts/testing/free-port.ts';
import type { Settings } from './restarting-node.ts';

const PROGRAM = new URL('./restarting-node.ts', import.meta.url);
const HOOKS = new URL('../../../scripts/testing/register-typescript.mjs', import.meta.url);
const members = ['a', 'b', 'c'];
const KEYS = Array.from({ length: 12 }, (_, n) => `key ${n}`);
/** A starved machine may delay a call, but must not fail it. */
const timeoutMs = 60_000;

it('a rolling restart keeps a daily limit, and serves no deleted value', async ({ annotate }) => {
  const work = mkdtempSync(join(tmpdir(), 'ds-restart-'));
  const running = new Map<string, ChildProcess>();
  const web = new CloseStack();
  onTestFinished(async () => {
    await web.close();
    for (const child of running.values()) if (child.kill('SIGKILL')) await once(child, 'exit');
    rmSync(work, { recursive: true, force: true });
  });

  const peers: Record<string, string> = {};
  for (const id of members) peers[id] = `ws://127.0.0.1:${await freePort()}`;
  async function start(self: string, bootstrap: boolean): Promise<void> {
    const settings: Settings = { self, peers, directory: join(work, self), bootstrap };
    const execArgv = ['--conditions=@ds/source', '--import', HOOKS.href];
    running.set(self, fork(PROGRAM, [JSON.stringify(settings)], { execArgv }));
    await once(running.get(self)!, 'message');
  }
  await Promise.all(members.map((id) => start(id, true)));

  const onProblem = (): void => {};
  const key = new Uint8Array(32).fill(1);
  const transport = web.use(await openWebSocketTransport({ self: 'web', peers, key, onProblem }));
  const { view } = web.use(await connectRing({ members, transport, onProblem }));
  const onRing = { transport, view, onProblem };
  const cache = web.use(new ClusterCache<number>({ ...onRing, maxEntries: 100 }));
  const limiter = web.use(
    new DistributedLimiter({ ...onRing, name: 'daily', limit: 20, per: 'day', timeoutMs }),
  );

  const allowed = new Map(KEYS.map((each) => [each, 0]));
  const longestMs = { decision: 0, deletion: 0 };
  let version = 0;
  async function timed<T>(kind: keyof typeof longestMs, call: T | Promise<T>): Promise<T> {
    const startMs = performance.now();
    const result = await call;
    longestMs[kind] = Math.max(longestMs[kind], Math.round(performance.now() - startMs));
    return result;
  }
  async function use(each: string): Promise<void> {
    // A denial is cached, so only a new key is certain to need its owner.
    await timed('decision', limiter.decide(`${each} ${version}`));
    if ((await limiter.decide(each)).allowed) allowed.set(each, allowed.get(each)! + 1);

    const written = ++version;
    await timed('deletion', cache.delete(each, { timeoutMs }));
    expect(await cache.fetch(each, () => written)).toBe(written);
  }

  // The first owners have no predecessors, and wait for whole leases.
  await Promise.all(KEYS.map(use));
  Object.assign(longestMs, { decision: 0, deletion: 0 });

  let isRestarting = true;
  const using = KEYS.map(async (each) => {
    for (let calls = 0; isRestarting || calls < 30; calls += 1)
      await use(each).then(() => sleep(400));
  });
  const restarting = async (): Promise<void> => {
    for (const id of members) {
      running.get(id)!.kill('SIGTERM');
      expect(await once(running.get(id)!, 'exit')).toEqual([0, null]);
      await start(id, false);
      await sleep(1_000);
    }
  };
  await Promise.all([...using, restarting().finally(() => (isRestarting = false))]);

  await annotate(JSON.stringify({ allowed: [...allowed.values()], longestMs }));
  expect(Math.max(...allowed.values())).toBe(20);
  // A starved process may miss a recall, and so lose the few tokens that it has on lease.
  expect(Math.min(...allowed.values())).toBeGreaterThan(10);
}, 180_000);
