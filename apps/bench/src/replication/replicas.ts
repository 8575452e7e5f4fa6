/** Starts the leader `n1` and its synchronous follower `n2`. `n3` can join as a read replica. */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@ds/demo';
import { connectKv } from '@ds/kv';
import { openClientTransport } from '@ds/transport-ws';
import { type CommandLine, Servers } from '../kv-store/servers.ts';
import { VALUE } from '../kv-store/store.ts';
import { KEY_BYTES, type Subject } from './load.ts';
import type { NodeSettings, NodeStatus } from './node.ts';
import { openReplica } from './replica.ts';

export interface Replicas extends Subject {
  status(id: string): NodeStatus | undefined;
  /** Starts `n3` on an empty directory. */
  join(): Servers;
}

/** @param programs the folder of node.js */
export async function startReplicas(programs: string, megabytes = 0): Promise<Replicas> {
  const servers = new Servers('replication');
  const [n1, n2, n3, port] = (await freePorts(4)) as [number, number, number, number];
  const { folder } = servers;
  const shared = { folder, secret: randomUUID(), peerPorts: { n1, n2, n3 }, megabytes };
  const command = (self: string): CommandLine => {
    const settings: NodeSettings = { ...shared, self, port: self === 'n1' ? port : undefined };
    return [process.execPath, join(programs, 'node.js'), JSON.stringify(settings)];
  };
  const status = (id: string): NodeStatus | undefined => {
    const file = join(folder, `${id}.status`);
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  };
  servers.start([command('n1'), command('n2')]);
  while (!status('n1')) {
    servers.check();
    await setTimeout(20);
  }
  return {
    servers,
    status,
    join() {
      const joiner = new Servers('replication');
      joiner.start([command('n3')]);
      return joiner;
    },
    async connect(i) {
      const nodes = { n1: `ws://127.0.0.1:${port}` };
      const transport = openClientTransport({ self: `bench/${i}`, nodes, token: shared.secret });
      await new Promise((resolve) => transport.onPeer(resolve));
      const kv = await connectKv({ transport, servers: ['n1'] });
      return {
        put: (key) => kv.put(KEY_BYTES[key]!, VALUE),
        close: () => kv.close().then(() => transport.close()),
      };
    },
  };
}

/** The leader runs in this process, whose callers use it directly. The follower has its own. */
export async function startEmbedded(programs: string): Promise<Subject> {
  const servers = new Servers('replication');
  const [n1, n2] = (await freePorts(2)) as [number, number];
  const settings: NodeSettings = {
    self: 'n2',
    folder: servers.folder,
    secret: randomUUID(),
    peerPorts: { n1, n2 },
    port: undefined,
    megabytes: 0,
  };
  servers.start([[process.execPath, join(programs, 'node.js'), JSON.stringify(settings)]]);
  const { kv, close } = await openReplica({ ...settings, self: 'n1' });
  return {
    servers: {
      cpuUs: () => servers.cpuUs(),
      check: () => servers.check(),
      stop: () => close().then(() => servers.stop()),
    },
    connect: () => ({ put: (key) => kv.put(KEY_BYTES[key]!, VALUE), close: () => undefined }),
  };
}
