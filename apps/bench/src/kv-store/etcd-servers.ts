/** Starts three etcd processes with their defaults. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { Servers } from './servers.ts';

const IDS = ['e1', 'e2', 'e3'];

/** `undefined` if etcd is not on the PATH. */
export function etcdVersion(): string | undefined {
  return /\d+\.\d+\.\d+/.exec(String(spawnSync('etcd', ['--version']).stdout))?.[0];
}

/**
 * Resolves before the members are ready. `clients` are their client ports.
 * @param prepare creates a member's directory, given the flags that identify the member
 */
export async function startEtcd(
  prepare?: (flags: string[]) => Promise<unknown>,
): Promise<{ servers: Servers; clients: number[] }> {
  const servers = new Servers('etcd');
  const ports = await freePorts(6);
  const [clients, peers] = [ports.slice(0, 3), ports.slice(3)];
  const cluster = IDS.map((id, i) => `${id}=http://127.0.0.1:${peers[i]}`).join(',');
  const identities = IDS.map((id, i) => [
    ...['--name', id, '--data-dir', join(servers.folder, id), '--initial-cluster', cluster],
    ...['--initial-advertise-peer-urls', `http://127.0.0.1:${peers[i]}`],
  ]);
  if (prepare) await Promise.all(identities.map((flags) => prepare(flags)));

  servers.start(
    identities.map((identity, i) => {
      const client = `http://127.0.0.1:${clients[i]}`;
      const peer = `http://127.0.0.1:${peers[i]}`;
      return [
        'etcd',
        ...identity,
        ...['--listen-client-urls', client, '--advertise-client-urls', client],
        ...['--listen-peer-urls', peer, '--initial-cluster-state', 'new', '--log-level', 'error'],
      ];
    }),
  );
  return { servers, clients };
}

/** Calls the JSON gateway. */
export async function ask(port: number, path: string, json: unknown): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    method: 'POST',
    body: JSON.stringify(json),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

interface Status {
  readonly leader: string;
  readonly header: { readonly member_id: string };
}

/** The client port of the leader. */
export async function leaderPort(clients: readonly number[]): Promise<number> {
  for (const port of clients) {
    const { leader, header } = (await ask(port, '/v3/maintenance/status', {})) as Status;
    if (leader === header.member_id) return port;
  }
  throw new Error('etcd has no leader');
}
