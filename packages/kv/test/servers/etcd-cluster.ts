/** A private etcd cluster on loopback. Without `etcd`, tests are skipped, or fail if `CI=true`. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from 'vitest';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
// @boundaries-ignore how tests pause a process is decided once, at the root
import { freeze } from '../../../../scripts/testing/freeze.ts';

const isInstalled = spawnSync('etcd', ['--version']).status === 0;

export function describeWithEtcd(name: string, tests: () => void): void {
  describe.skipIf(!isInstalled && process.env.CI !== 'true')(name, tests);
}

export interface EtcdCluster {
  readonly endpoints: readonly string[];
  /** With `tls`, a further endpoint of the first member, which requires a client certificate. */
  readonly secureEndpoint: string;
  /** With another `token`, a single member starts a new, empty cluster. */
  start(member: number, token?: string): void;
  kill(member: number): Promise<void>;
  /** Deletes the data of a killed member of the first cluster. */
  wipe(member: number): void;
  freeze(member: number): Promise<void>;
  thaw(member: number): void;
  ask<T>(path: string, body: object, options?: { member?: number; token?: string }): Promise<T>;
  stop(): Promise<void>;
}

/** Resolves before the members are ready. */
export async function startEtcd(
  size: number,
  tls?: { readonly cert: string; readonly key: string },
  moreFlags: readonly string[] = [],
): Promise<EtcdCluster> {
  if (!isInstalled) throw new Error('install etcd (Debian: apt-get install etcd-server)');
  const folder = mkdtempSync(join(tmpdir(), 'kv-etcd-'));
  const ports = await Promise.all(Array.from({ length: 2 * size + 1 }, () => freePort()));
  const urls = ports.map((port) => `http://127.0.0.1:${port}`);
  const [endpoints, peers] = [urls.slice(0, size), urls.slice(size, -1)];
  const secureEndpoint = urls.at(-1)!.replace('http', 'https');
  const children: ChildProcess[] = [];
  if (tls) {
    writeFileSync(join(folder, 'cert'), tls.cert);
    writeFileSync(join(folder, 'key'), tls.key);
  }
  const cluster: EtcdCluster = {
    endpoints,
    secureEndpoint,
    start(member, token = 'first') {
      const clients = [endpoints[member], ...(tls ? [secureEndpoint] : [])].join(',');
      const flags = [
        ...['--name', `e${member}`, '--data-dir', `${token}${member}`],
        ...['--initial-cluster-token', token, '--bcrypt-cost', '4'],
        // A slow disk or a restarted member must not depose the leader while a test writes.
        ...['--heartbeat-interval', '50', '--election-timeout', size > 1 ? '4000' : '500'],
        '--pre-vote',
        ...['--listen-client-urls', clients, '--advertise-client-urls', clients],
        ...['--listen-peer-urls', peers[member]!, '--initial-advertise-peer-urls', peers[member]!],
        ...['--initial-cluster', peers.map((peer, at) => `e${at}=${peer}`).join(',')],
        ...(tls ? ['--cert-file', 'cert', '--key-file', 'key'] : []),
        ...(tls ? ['--trusted-ca-file', 'cert', '--client-cert-auth'] : []),
        ...moreFlags,
      ];
      children[member] = spawn('etcd', flags, { cwd: folder, stdio: 'ignore' });
    },
    async kill(member) {
      const child = children[member]!;
      if (child.kill('SIGKILL')) await once(child, 'exit');
    },
    wipe: (member) => rmSync(join(folder, `first${member}`), { recursive: true }),
    freeze: (member) => freeze(children[member]!),
    thaw: (member) => void children[member]!.kill('SIGCONT'),
    async ask<T>(path: string, body: object, { member = 0, token = '' } = {}) {
      const response = await fetch(`${endpoints[member]}/v3/${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: token ? { authorization: token } : {},
      });
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()) as T;
    },
    async stop() {
      await Promise.all(children.map((_, member) => cluster.kill(member)));
      rmSync(folder, { recursive: true, force: true });
    },
  };
  for (const member of endpoints.keys()) cluster.start(member);
  return cluster;
}
