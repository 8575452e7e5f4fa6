/** Members on real files and loopback sockets, for the tests of tokens. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type AuditEntry,
  type ClusterHandle,
  connectCluster,
  type MemberHandle,
  type OpenClusterOptions,
  openCluster,
} from '../../src/index.ts';
import { freeAddress } from '../free-address.ts';

export const KEY = 'a key of the members, 32 characters or more';
export const PLAIN = 'a plain token of 32 characters or more';

export class Members implements AsyncDisposable {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'ds-access-'));
  readonly addresses: Record<string, string> = {};
  readonly running: Record<string, MemberHandle> = {};
  readonly audit: AuditEntry[] = [];
  readonly #clients: ClusterHandle[] = [];

  static async start(names: string, options: Partial<OpenClusterOptions> = {}): Promise<Members> {
    const members = new Members();
    for (const name of names) members.addresses[name] = await freeAddress();
    await Promise.all([...names].map((name) => members.restart(name, options)));
    return members;
  }

  get a(): MemberHandle {
    return this.running.a!;
  }

  async restart(self: string, options: Partial<OpenClusterOptions> = {}): Promise<void> {
    await this.running[self]?.close();
    this.running[self] = await openCluster({
      name: 'shop',
      bootstrap: true,
      directory: join(this.directory, self),
      self,
      members: this.addresses,
      key: KEY,
      onProblem: () => {},
      onAudit: (entry) => this.audit.push(entry),
      ...options,
    });
  }

  async connect(token: string): Promise<ClusterHandle> {
    const options = { members: this.addresses, token, leaseMs: 300_000, onProblem: () => {} };
    const client = await connectCluster(options);
    this.#clients.push(client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all(Object.values(this.running).map((member) => member.close()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
