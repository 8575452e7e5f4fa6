/**
 * Three member processes, each on a small tmpfs of its own. One at a time gets a fault: a store fills
 * its disk, another program does, its syncs hang, or its clock is wrong. A token is revoked meanwhile.
 * The drill checks that the others serve, that the member does not serve that token, that `status`
 * at another member names it, and that the advice cures it.
 *
 * It needs a mount namespace: `drill.mjs DIRECTORY leader,follower PORT PORT PORT`.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectCluster } from '../../src/index.ts';
import { type Commands, serve, TOKEN } from './drill-member.ts';

const MIB = 2 ** 20;
const DISK_MIB = 192;
const VALUE_BYTES = MIB / 4;
const WITHIN_MS = 120_000;
const IDS = ['a', 'b', 'c'];

interface Fault {
  inject(victim: string): Promise<unknown>;
  /** What `status` must advise, and `cure` does. */
  readonly advice: RegExp;
  cure(victim: string): Promise<unknown>;
  /** Whether the member may stop applying the cluster's log. */
  readonly mayStick?: boolean;
}

async function until(what: string, obstacleOf: () => Promise<unknown>): Promise<void> {
  for (const endMs = performance.now() + WITHIN_MS; ; await sleep(250)) {
    const obstacle = await obstacleOf().catch((error) => `${error}`);
    if (!obstacle) return;
    assert(performance.now() < endMs, `${what}: ${JSON.stringify(obstacle)}`);
  }
}

async function drill(
  root: string,
  roles: readonly string[],
  ports: readonly string[],
): Promise<void> {
  const members = Object.fromEntries(IDS.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`]));
  const diskOf = (id: string): string => join(root, id);
  const resize = (id: string, bytes: number) =>
    execFileSync('mount', ['-o', `remount,size=${bytes}`, diskOf(id)]);
  const children = new Map<string, ChildProcess>();
  for (const self of IDS) {
    mkdirSync(diskOf(self));
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_MIB}m`, 'tmpfs', diskOf(self)]);
    const settings = { self, members, directory: join(diskOf(self), 'data') };
    const child = fork(process.argv[1]!, ['member', JSON.stringify(settings)]);
    child.on('exit', (code) => assert.fail(`'${self}' has exited with ${code}`));
    children.set(self, child);
  }
  await Promise.all([...children.values()].map((child) => once(child, 'message')));
  async function ask<Name extends keyof Commands>(
    id: string,
    name: Name,
    ...given: Parameters<Commands[Name]>
  ) {
    children.get(id)!.send([name, ...given]);
    const [{ result, error }] = await once(children.get(id)!, 'message');
    if (error) throw new Error(error);
    return result as Awaited<ReturnType<Commands[Name]>>;
  }

  const client = await connectCluster({ members, token: TOKEN, onProblem() {} });
  const store = await client.store('s');
  const serves = (call: () => Promise<unknown>) =>
    until('the others serve', () => call().then(() => false));
  const loadKeys = Array.from({ length: 96 }, (_, i) => `load/${i}`);
  const faults: Record<string, Fault> = {
    'a store fills the disk': {
      async inject(victim) {
        const { blocks, bfree, bsize } = statfsSync(diskOf(victim));
        resize(victim, (blocks - bfree) * bsize + 16 * MIB);
        for (const key of loadKeys) await serves(() => store.put(key, randomBytes(VALUE_BYTES)));
      },
      advice: /delete keys/,
      cure: () => serves(() => store.batch(loadKeys.map((key) => ({ type: 'delete', key })))),
    },
    'another program fills the disk': {
      async inject(victim) {
        for (const key of loadKeys.slice(0, 48)) {
          // It also takes whatever the member frees.
          const { bfree, bsize } = statfsSync(diskOf(victim));
          try {
            writeFileSync(join(diskOf(victim), 'other'), new Uint8Array(bfree * bsize), {
              flag: 'a',
            });
          } catch (error) {
            assert.equal(Object(error).code, 'ENOSPC');
          }
          await serves(() => client.put(key, randomBytes(VALUE_BYTES)));
        }
      },
      advice: /free space/,
      async cure(victim) {
        rmSync(join(diskOf(victim), 'other'));
        for (const key of loadKeys.slice(0, 48)) await client.delete(key);
      },
      mayStick: true,
    },
    'the disk hangs': {
      inject: (victim) => ask(victim, 'hang', true),
      advice: /repair its disk/,
      cure: (victim) => ask(victim, 'hang', false),
      mayStick: true,
    },
    'the clock is a year behind': {
      inject: (victim) => ask(victim, 'setClock', -365 * 86_400_000),
      advice: /synchronize the clocks/,
      cure: (victim) => ask(victim, 'setClock', 0),
    },
  };

  let serial = 0;
  for (const role of roles) {
    for (const [name, fault] of Object.entries(faults)) {
      const startedMs = performance.now();
      const token = `token${++serial}`;
      const secret = await ask('a', 'createToken', token);
      const leader = (await ask('a', 'leader')) ?? 'a';
      const follower = IDS.find((id) => id !== leader)!;
      const [victim, other] = role === 'leader' ? [leader, follower] : [follower, leader];
      await serves(() => ask(leader, 'promote', leader));
      const service = await connectCluster({ members, token: secret, onProblem() {} });
      const itsStore = await service.store('s');
      await itsStore.put('k', token);

      await fault.inject(victim);
      await serves(() => store.put('session', token, { ttlMs: 3_600_000 }));
      await serves(() => ask(other, 'revokeToken', token));
      const version = await ask(other, 'version');
      if (!fault.mayStick) {
        await until(
          "it applies the cluster's log",
          async () => (await ask(victim, 'version')) < version,
        );
      }
      // The client says so only once no member keeps its connection.
      await until('the token is refused', async () => {
        const error = await itsStore.get('k').then(() => 'it reads', String);
        return !/authentication failed/.test(error) && error;
      });
      await until('status advises a remedy', async () => {
        const problems = await ask(other, 'problems');
        const isAdvised = (each: string) => each.includes(`'${victim}'`) && fault.advice.test(each);
        return !problems.some(isAdvised) && problems;
      });
      await fault.cure(victim);
      await until('the remedy cures it', async () => (await ask(other, 'problems')).join('\n'));
      await until('it has caught up', async () => (await ask(victim, 'version')) < version);
      assert.equal(Buffer.from((await store.get('session'))!.value).toString(), token);
      await service.close();
      resize(victim, DISK_MIB * MIB);
      console.log(
        `${role}: ${name}: cured, ${Math.round((performance.now() - startedMs) / 1_000)} s`,
      );
    }
  }
  // The members end with this process.
  process.exit(0);
}

const [first, ...rest] = process.argv.slice(2);
if (first === 'member') await serve(JSON.parse(rest[0]!));
else await drill(first!, rest[0]!.split(','), rest.slice(1));
