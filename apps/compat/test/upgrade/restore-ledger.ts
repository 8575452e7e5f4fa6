/**
 * A bank that is restored by `ds-cluster restore-cluster` while its applications run: on a member, on
 * a member with a thread, and on a client. Each has payments waiting in a queue of its own, and books
 * them without checking that the stores are complete.
 */
import { execFile } from 'node:child_process';
import { createReadStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type ClusterHandle, type MemberHandle, restoreCluster } from '@ds/cluster';
import { backupStores } from '@ds/cluster/admin';
import { expect, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease } from './bundle.ts';
import * as current from './released-restore.ts';

export const RELEASE: string = PREVIOUS_RELEASE;
const APPLICATIONS = ['member', 'thread', 'client'] as const;
const PAYMENTS = [1, 2, 4];
const [OPENING_BALANCE, CUSTOMERS, STATEMENTS] = [100, 30, 5];
const SECRETS = { key: 'k'.repeat(32), token: 't'.repeat(32) };
export const PATIENT = { timeout: 120_000, interval: 250 };

const accountsOf = (cluster: ClusterHandle) =>
  cluster.store<number>('accounts', { topology: 'raft', shards: 2 }, { encoding: 'json' });
/** A store and an object store have this name, because a repeated restore selects by name. */
const SHARED_NAME = 'customers';
const customersOf = (cluster: ClusterHandle) => cluster.store(SHARED_NAME, { topology: 'chain' });

export interface Kit {
  readonly root: string;
  readonly backup: string;
  readonly otherBackup: string;
  readonly command: string;
  readonly released: typeof current;
  /** This checkout as JavaScript, because a thread cannot load TypeScript here. */
  readonly bundled: typeof current;
}

export async function prepare(root: string): Promise<Kit> {
  const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));
  const load = async (checkout: string, file: string): Promise<typeof current> => {
    await bundle(beside('released-restore.ts'), checkout, join(root, file));
    return import(pathToFileURL(join(root, file)).href);
  };
  const [backup, command] = [join(root, 'bank.backup'), join(root, 'command.mjs')];
  extractRelease(RELEASE, join(root, RELEASE));
  const released = await load(join(root, RELEASE), 'released.mjs');
  const bundled = await load(ROOT, 'current.mjs');
  const worker = join(ROOT, 'packages/cluster/src/member-worker.ts');
  await bundle(worker, ROOT, join(root, 'member-worker.js'));
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  await bundle(beside('dying-command.ts'), ROOT, command);

  await using bank = await current.openCluster({ name: 'bank', directory: join(root, 'lost') });
  const [accounts, customers] = [await accountsOf(bank), await customersOf(bank)];
  const statements = await bank.objects(SHARED_NAME);
  for (let i = 0; i < CUSTOMERS; i += 1) await customers.put(`customer/${i}`, 'Ada');
  for (let i = 0; i < STATEMENTS; i += 1) await statements.put(`statement/${i}`, 'paid');
  for (const name of APPLICATIONS) {
    await accounts.put(name, OPENING_BALANCE);
    const queue = await current.openQueue(bank, name);
    for (const amount of PAYMENTS) await queue.add(amount);
  }
  await writeFile(backup, backupStores(bank));
  const otherBackup = join(root, 'other.backup');
  await writeFile(otherBackup, backupStores(bank, { objects: false }));
  return { root, backup, otherBackup, command, released, bundled };
}

export class Site implements AsyncDisposable {
  /** The standard error of the last command, so far. */
  stderr = '';
  readonly #kit: Kit;
  readonly #root: string;
  readonly #members: Record<string, string>;
  readonly #running = new Map<string, ClusterHandle>();
  /** What each application has counted in a store as soon as that opened. */
  readonly #seen = new Map<string, number[]>();
  readonly #failures: unknown[] = [];

  static async create(kit: Kit): Promise<Site> {
    return new Site(kit, await freeAddresses(['a', 'b', 'c']));
  }

  private constructor(kit: Kit, members: Record<string, string>) {
    this.#kit = kit;
    this.#root = mkdtempSync(join(kit.root, 'site-'));
    this.#members = members;
  }

  /** Runs the command on `a`, and resolves with its exit code or signal. */
  restore(given: { dieAfter?: string; backup?: string; members?: string } = {}): Promise<unknown> {
    const { dieAfter = '', backup = this.#kit.backup, members = 'a,b,c' } = given;
    const config = join(this.#root, 'a.json');
    writeFileSync(config, JSON.stringify(this.#settings('a')));
    const args = ['restore-cluster', backup, '--config', config, '--members', members];
    const options = { env: { ...process.env, DIE_AFTER: dieAfter }, timeout: PATIENT.timeout };
    this.stderr = '';
    return new Promise((resolve) => {
      const child = execFile(process.execPath, [this.#kit.command, ...args], options, (error) =>
        resolve(error?.signal ?? error?.code ?? 0),
      );
      child.stderr?.on('data', (text) => (this.stderr += text));
    });
  }

  /** @param step one of those in dying-command.ts */
  async killAfter(step: string): Promise<void> {
    expect(await this.restore({ dieAfter: step }), `${step}: ${this.stderr}`).toBe('SIGKILL');
  }

  /** Restores the backup on `b` and `c` too. Disposing of the result stops and empties them. */
  async startRivals(): Promise<AsyncDisposable> {
    for (const self of 'bc') {
      const { name, directory, members } = this.#settings(self);
      await restoreCluster({ name, directory, members, self, file: this.#kit.backup });
      await this.start(self);
    }
    return {
      [Symbol.asyncDispose]: async () => {
        await this.stop();
        for (const self of 'bc') rmSync(this.#settings(self).directory, { recursive: true });
      },
    };
  }

  async start(
    self: string,
    release: typeof current = current,
    thread = false,
  ): Promise<MemberHandle> {
    const member = await release.openCluster({ ...this.#settings(self), thread, onProblem() {} });
    this.#running.set(self, member);
    return member;
  }

  /** Starts `b` and `c` as applications, and a client of `clientRelease`. */
  async startApplications(clientRelease: typeof current = current): Promise<void> {
    this.#serve('member', await this.start('b'), current);
    const { bundled } = this.#kit;
    this.#serve('thread', await this.start('c', bundled, true), bundled);
    const { token } = SECRETS;
    const options = { members: this.#members, token, onProblem() {} };
    const client = await clientRelease.connectCluster(options);
    this.#running.set('client', client);
    this.#serve('client', client, clientRelease);
  }

  /** Rolls all members back, lets that release finish the restore, and stops them. */
  async finishWithRelease(): Promise<void> {
    const { released, backup } = this.#kit;
    await this.stop();
    const [a] = await Promise.all(['a', 'b', 'c'].map((self) => this.start(self, released)));
    await released.restoreStores(a!, { read: () => createReadStream(backup) });
    await this.stop();
  }

  /** Every application found whole stores, and has booked each payment once. */
  async expectExact(): Promise<void> {
    const member = this.#running.get('b') as MemberHandle;
    const accounts = await accountsOf(member);
    const balance = PAYMENTS.reduce((sum, amount) => sum + amount, OPENING_BALANCE);
    await vi.waitFor(async () => {
      expect(this.#failures).toEqual([]);
      for (const name of APPLICATIONS) expect((await accounts.get(name))?.value).toBe(balance);
      const distinct = [...this.#seen].map(([name, counts]) => [name, [...new Set(counts)]]);
      expect(Object.fromEntries(distinct)).toEqual({
        ...Object.fromEntries(APPLICATIONS.map((name) => [`${name}: customers`, [CUSTOMERS]])),
        'member: statements': [STATEMENTS],
        'thread: statements': [STATEMENTS],
      });
    }, PATIENT);
    // A backup is refused while anything is held.
    await writeFile(join(this.#root, 'next.backup'), backupStores(member));
  }

  async stop(): Promise<void> {
    const handles = [...this.#running.values()];
    this.#running.clear();
    await Promise.all(handles.map((handle) => handle.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #settings(self: string) {
    const directory = join(this.#root, self);
    return { name: 'bank', self, directory, members: this.#members, bootstrap: false, ...SECRETS };
  }

  #serve(name: string, cluster: ClusterHandle, release: typeof current): void {
    const see = (what: string, count: number) =>
      this.#seen.set(`${name}: ${what}`, [...(this.#seen.get(`${name}: ${what}`) ?? []), count]);
    const book = async () => {
      const accounts = await accountsOf(cluster);
      (await release.openQueue<number>(cluster, name)).work(({ data: amount }) =>
        accounts.transaction(async (tx) => {
          const receipt = `receipt/${name}/${amount}`;
          if (await tx.get(receipt)) return;
          await tx.put(name, ((await tx.get(name)) ?? 0) + amount);
          await tx.put(receipt, amount);
        }),
      );
    };
    const countCustomers = async () => {
      const customers = await customersOf(cluster);
      // The store may be moving to a member that has just started.
      const count = async () => (await customers.range({ limit: 1_000 })).entries.length;
      see('customers', await vi.waitFor(count, PATIENT));
    };
    const countStatements = async () => {
      const statements = await (cluster as MemberHandle).objects(SHARED_NAME);
      see('statements', (await statements.list()).objects.length);
    };
    for (const task of [book, countCustomers, ...(name === 'client' ? [] : [countStatements])]) {
      task().catch((error) => {
        if ([...this.#running.values()].includes(cluster)) this.#failures.push(error);
      });
    }
  }
}
