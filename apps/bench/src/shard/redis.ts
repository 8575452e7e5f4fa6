/**
 * A private Redis Cluster of two masters, resharded by redis-cli.
 *
 * Hash tags confine the keys to 96 slots. That favours Redis: each moved slot costs several syncs of
 * the cluster configuration, and a third of all 16,384 slots would take far longer.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@ds/demo';
import { peer } from '../contender.ts';
import { type CommandLine, Servers } from '../kv-store/servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { runProgram } from '../rounds.ts';
import { exitUnlessSelected, report, setting } from './load.ts';

interface Client {
  call(...command: readonly (string | number)[]): Promise<unknown>;
  getBuffer(key: string): Promise<unknown>;
  set(key: string, value: Buffer): Promise<unknown>;
  on(event: 'error', listener: (error: Error) => void): unknown;
  disconnect(): void;
}

const HOST = '127.0.0.1';
const SLOTS = 96;
const IN_FLIGHT = 2_000;

const { Redis, Cluster } = await peer<{
  Redis: new (port: number, host: string, options: object) => Client;
  Cluster: new (nodes: readonly object[], options: object) => Client;
}>('ioredis');
exitUnlessSelected('Redis Cluster');
const [keys, pipeline] = [setting('keys'), setting('pipeline')];
const tags = tagsOfSlots();
const keyName = (i: number): string => `{${tags[i % SLOTS]}}${i}`;

const servers = new Servers('shard-redis');
const ports = await freePorts(4);
servers.start(
  [0, 1].map((i): CommandLine => {
    const dir = join(servers.folder, `${i}`);
    mkdirSync(dir);
    const settings = {
      bind: HOST,
      port: ports[i],
      dir,
      save: '',
      appendonly: 'yes',
      appendfsync: 'always',
      'cluster-enabled': 'yes',
      'cluster-port': ports[2 + i],
      'cluster-announce-ip': HOST,
    };
    return ['redis-server', ...Object.entries(settings).flatMap(([k, v]) => [`--${k}`, `${v}`])];
  }),
);
const clients = [0, 1].map((i) => new Redis(ports[i]!, HOST, { retryStrategy: () => 50 }));
try {
  const [source, target] = clients as [Client, Client];
  // Connections are refused until the servers listen. Commands reject after 20 retries.
  for (const client of clients) client.on('error', () => servers.check());
  await source.call('cluster', 'addslotsrange', 0, SLOTS - 1);
  await target.call('cluster', 'addslotsrange', SLOTS, 16_383);
  await source.call('cluster', 'meet', HOST, ports[1]!, ports[3]!);
  for (const client of clients) {
    const endMs = performance.now() + 30_000;
    while (!`${await client.call('cluster', 'info')}`.includes('cluster_state:ok')) {
      if (performance.now() > endMs) throw new Error('the Redis Cluster did not form');
      await setTimeout(20);
    }
  }
  for (let first = 0; first < keys; first += IN_FLIGHT) {
    const length = Math.min(IN_FLIGHT, keys - first);
    await Promise.all(Array.from({ length }, (_, i) => source.set(keyName(first + i), VALUE)));
  }
  const [from, to] = await Promise.all(clients.map((client) => client.call('cluster', 'myid')));
  const version = /redis_version:(\S+)/.exec(`${await source.call('info', 'server')}`)![1]!;
  const cluster = new Cluster([{ host: HOST, port: ports[0] }], {});
  clients.push(cluster);
  const configuration = `2 masters, appendfsync always, ioredis, ${pipeline} keys per MIGRATE`;
  await report(
    { name: 'Redis Cluster', version, configuration },
    {
      get: (key) => cluster.getBuffer(keyName(key)),
      put: (key) => cluster.set(keyName(key), VALUE),
      move: () =>
        runProgram([
          ...['redis-cli', '--cluster', 'reshard', `${HOST}:${ports[0]}`, '--cluster-yes'],
          ...['--cluster-from', `${from}`, '--cluster-to', `${to}`],
          ...['--cluster-slots', `${SLOTS / 3}`, '--cluster-pipeline', `${pipeline}`],
        ]),
      moved: async () => Number(await target.call('dbsize')),
    },
  );
} finally {
  for (const client of clients) client.disconnect();
  await servers.stop();
}

/** A hash tag for each of the first slots. A key's slot is its CRC-16/XMODEM modulo 16,384. */
function tagsOfSlots(): string[] {
  const found = new Map<number, string>();
  for (let i = 0; found.size < SLOTS; i += 1) {
    let crc = 0;
    for (const byte of Buffer.from(`${i}`)) {
      crc ^= byte << 8;
      for (let bit = 0; bit < 8; bit += 1)
        crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
    }
    if (crc % 16_384 < SLOTS) found.set(crc % 16_384, `${i}`);
  }
  return [...found.values()];
}
