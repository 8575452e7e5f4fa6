/** Features work beside a member or client of the previous release, and an older member is refused. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openCluster } from '@ds/cluster';
import { tokensOf } from '@ds/cluster/admin';
import { openQueue } from '@ds/cluster/services';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

/**
 * One for each way in which a member is recognized: it asks for our release without naming its own,
 * it states a lower number than its own, or it states its own. The transport refuses still older ones.
 */
const TOO_OLD = { '0.7.0': '0.14.0 or earlier', '0.14.0': '0.14.0 or earlier', '0.15.0': '0.15.0' };
const RELEASES = [...Object.keys(TOO_OLD), PREVIOUS_RELEASE];
const KEY = 'a secret of more than 32 characters';
const TOKEN = 'a token of more than thirty-two characters';
const PATIENT = { timeout: 120_000, interval: 50 };

describe.skipIf(!RELEASES.every(hasRelease) && process.env.CI !== 'true')('the wire policy', () => {
  let work: string;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'ds-wire-policy-'));
    for (const release of RELEASES) {
      const checkout = join(work, release);
      extractRelease(release, checkout);
      for (const name of ['idle-member', ...(release in TOO_OLD ? [] : ['released-client'])]) {
        await bundle(join(import.meta.dirname, `${name}.ts`), checkout, programOf(release, name));
      }
    }
  });
  afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));

  function programOf(release: string, name: string): string {
    return join(work, release, `${name}.mjs`);
  }

  async function startMember(release: string, options: object) {
    const program = programOf(release, 'idle-member');
    const child = fork(program, [JSON.stringify(options)], { execArgv: [] });
    onTestFinished(() => void child.kill('SIGKILL'));
    await once(child, 'message');
    return {
      async get(key: string): Promise<unknown> {
        child.send(key);
        return (await once(child, 'message'))[0];
      },
      async stop(): Promise<void> {
        child.kill('SIGKILL');
        await once(child, 'close');
      },
    };
  }

  test.for([PREVIOUS_RELEASE])(
    'the features of %s work before and after its upgrade',
    async (release) => {
      const members = await freeAddresses(['a', 'b']);
      const optionsOf = (self: string) => {
        const directory = join(work, `features-${release}`, self);
        return {
          name: 'mixed',
          bootstrap: true,
          self,
          members,
          key: KEY,
          directory,
          onProblem: () => {},
        };
      };
      const old = await startMember(release, optionsOf('a'));
      await using b = await openCluster(optionsOf('b'));
      // With two replicas, nothing commits unless both releases accept it.
      const shop = await b.store('shop', { topology: 'raft', replicas: 2 }, { encoding: 'text' });
      const queue = await openQueue(b, 'orders');
      async function order(id: string): Promise<void> {
        const body: Parameters<typeof shop.transaction>[0] = async (tx) => {
          await tx.put(id, 'placed');
          await queue.add(id, { transaction: tx });
        };
        await vi.waitFor(() => shop.transaction(body), PATIENT);
        await vi.waitFor(async () => {
          await using snapshot = await shop.snapshot();
          expect((await snapshot.get(id))?.value).toBe('placed');
        }, PATIENT);
        await vi.waitFor(() => tokensOf(b).create(id, ['read:key:k']), PATIENT);
      }
      await order('mixed');
      await old.stop();
      await using _upgraded = await openCluster(optionsOf('a'));
      await order('upgraded');
      await vi.waitFor(async () => {
        expect((await queue.counts()).waiting).toBeGreaterThanOrEqual(2);
      }, PATIENT);
    },
  );

  test.for(Object.entries(TOO_OLD))(
    'refuses a member of %s until it is upgraded',
    async ([release, shown]) => {
      const members = await freeAddresses(['a', 'b', 'c']);
      const optionsOf = (self: string) => {
        const directory = join(work, `from-${release}`, self);
        return { name: 'mixed', bootstrap: true, self, members, key: KEY, directory };
      };
      const problems: string[] = [];
      const onProblem = (problem: string): void => void problems.push(problem);
      const first = await startMember(PREVIOUS_RELEASE, optionsOf('a'));
      await using b = await openCluster({ ...optionsOf('b'), onProblem });
      await using c = await openCluster({ ...optionsOf('c'), onProblem });
      await b.put('colour', 'green');
      expect(await first.get('colour')).toBe('green');
      await first.stop();
      expect(problems.filter((problem) => problem.includes('is refused'))).toEqual([]);

      // It cannot read the directory of a later release.
      const directory = join(work, `from-${release}`, 'old');
      const { bootstrap: _, ...known } = optionsOf('a');
      const old = await startMember(release, { ...known, directory });
      const refusal = new RegExp(
        `'a' is refused: it runs release ${shown},.* to ${PREVIOUS_RELEASE} first`,
      );
      await vi.waitFor(() => {
        const leader = [b, c].find((member) => member.status().role === 'leader');
        expect(leader?.status().problem).toMatch(refusal);
      }, PATIENT);
      expect(problems).toContainEqual(expect.stringMatching(refusal));
      await b.put('colour', 'red');
      await old.stop();

      const upgraded = await startMember(PREVIOUS_RELEASE, optionsOf('a'));
      expect(await upgraded.get('colour')).toBe('red');
      await vi.waitFor(() => {
        for (const member of [b, c]) expect(member.status().problem).toBeUndefined();
      }, PATIENT);
    },
  );

  test.for([PREVIOUS_RELEASE])('serves a client of %s', async (release) => {
    const members = await freeAddresses(['a']);
    const directory = join(work, `for-${release}`);
    const name = 'shop';
    await using member = await openCluster({
      name,
      bootstrap: true,
      members,
      key: KEY,
      token: TOKEN,
      directory,
    });
    const released: typeof import('./released-client.ts') = await import(
      programOf(release, 'released-client')
    );
    const client = await released.connectCluster({ members, token: TOKEN });
    try {
      await client.lock('job', () => client.put('by', release));
      expect([await client.get('by'), await member.get('by')]).toEqual([release, release]);
    } finally {
      await client.close();
    }
  });
});
