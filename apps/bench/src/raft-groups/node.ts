/** One of three processes. It opens its member of every group, then runs the parent's commands. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Kv, KvError } from '@ds/kv';
import type { RaftNode } from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftGroups, createRaftKv } from '@ds/raft/kv';
import { openReplica } from '@ds/raft/server';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import { openWebSocketTransport } from '@ds/transport-ws';

export interface NodeSettings {
  readonly self: string;
  readonly folder: string;
  readonly secret: string;
  readonly ports: Readonly<Record<string, number>>;
  readonly groups: number;
  /** Opens each group with `openReplica`, so that it has its own timers and frames. */
  readonly separate: boolean;
  readonly heartbeatIntervalMs: number | undefined;
}

export interface Command {
  readonly durationMs: number;
  /** Concurrent writers in this process; 0 measures idle groups. */
  readonly writers: number;
}

export interface Sample {
  readonly cpuPercent: number;
  readonly rssMiB: number;
  readonly writesPerSecond: number;
  readonly failedWrites: number;
  /** Groups whose term changed during the sample. */
  readonly elections: number;
}

process.on('disconnect', () => process.exit());
const settings = JSON.parse(process.argv[2]!) as NodeSettings;
const { self, ports, heartbeatIntervalMs } = settings;
const timing = heartbeatIntervalMs
  ? { heartbeatIntervalMs, electionTimeoutMs: heartbeatIntervalMs * 10 }
  : {};
const members = Object.keys(ports);
const disk = { fileSystem: nodeFileSystem(), directory: join(settings.folder, self) };
const transport = await openWebSocketTransport({
  self,
  listen: { host: '127.0.0.1', port: ports[self]! },
  peers: Object.fromEntries(members.map((id) => [id, `ws://127.0.0.1:${ports[id]}`])),
  key: new TextEncoder().encode(settings.secret),
});
const host = createRaftGroups({
  ...disk,
  ...timing,
  transport,
  clusterId: 'bench',
  bootstrap: true,
  openStore: openLsmStore,
});
const groups: { kv: Kv; node: RaftNode }[] = [];
for (let i = 0; i < settings.groups; i += 1) {
  groups.push(await (settings.separate ? openSeparate(`g${i}`) : host.open(`g${i}`, { members })));
}
await Promise.all(groups.map(({ node }) => node.readIndex()));
process.on('message', async (command: Command) => process.send!(await sample(command)));
process.send!('ready');

async function openSeparate(group: string): Promise<{ kv: Kv; node: RaftNode }> {
  const { node, machine } = await openReplica({
    ...disk,
    self,
    clusterId: group,
    directory: join(disk.directory, group),
    openStore: openLsmStore,
    openMachine: (store) => openCoordinationMachine({ store }),
    raft: { ...timing, members, bootstrap: true, transport, name: group },
  });
  const forwarding: Transport = {
    self,
    maxMessageBytes: transport.maxMessageBytes,
    channel: (name, decode) => transport.channel(`${group}/${name}`, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    status: () => transport.status(),
    close: () => transport.close(),
  };
  return { node, kv: createRaftKv({ node, machine, transport: forwarding }) };
}

/** Writers put 100-byte values to the groups in turn, whichever node leads them. */
async function sample({ durationMs, writers }: Command): Promise<Sample> {
  const terms = groups.map(({ node }) => node.status().term);
  const value = new Uint8Array(100);
  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  let writes = 0;
  let failedWrites = 0;
  const countFailure = (error: unknown): void => {
    if (!(error instanceof KvError)) throw error;
    failedWrites += 1;
  };
  const write = async (): Promise<void> => {
    while (performance.now() < startMs + durationMs) {
      const i = writes++;
      await groups[i % groups.length]!.kv.put(`${self}/${i % 10_000}`, value).catch(countFailure);
    }
  };
  await Promise.all([setTimeout(durationMs), ...Array.from({ length: writers }, write)]);
  const elapsedMs = performance.now() - startMs;
  const { user, system } = process.cpuUsage(startCpu);
  return {
    cpuPercent: (user + system) / 10 / elapsedMs,
    rssMiB: process.memoryUsage.rss() / 2 ** 20,
    writesPerSecond: ((writes - failedWrites) * 1_000) / elapsedMs,
    failedWrites,
    elections: groups.filter(({ node }, i) => node.status().term !== terms[i]).length,
  };
}
