/** A peer that speaks another version of a protocol is reported instead of ignored. */
import { systemClock } from '@ds/clock';
import { Text } from '@ds/crdt';
import { Document } from '@ds/crdt/document';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { replicate } from '@ds/crdt/sync';
import { openKvStateMachine, openRaftNode } from '@ds/raft';
import { MemoryRaftLog } from '@ds/raft/memory';
import { MemoryStore } from '@ds/storage/memory';
import type { Channel, Transport } from '@ds/transport';
import {
  openClientListener,
  openClientTransport,
  openWebSocketTransport,
  type WebSocketTransportError,
} from '@ds/transport-ws';
import { expect, onTestFinished, test, vi } from 'vitest';

const KEY = new Uint8Array(32).fill(7);
const PATIENT = { timeout: 60_000 };
const asIs = (plain: unknown): unknown => plain;

/** Connects `here`, the node under test, with `there`, which sends hand-written messages. */
async function connect(): Promise<{
  here: Transport;
  there: Transport;
  problems: WebSocketTransportError[];
}> {
  const problems: WebSocketTransportError[] = [];
  const here = await openWebSocketTransport({
    self: 'here',
    listen: { host: '127.0.0.1', port: 0 },
    key: KEY,
    onProblem: (problem) => problems.push(problem),
  });
  const peers = { here: `ws://127.0.0.1:${here.port}` };
  const there = await openWebSocketTransport({ self: 'there', peers, key: KEY });
  onTestFinished(() => there.close().then(() => here.close()));
  await vi.waitFor(() => expect([...here.peers(), ...there.peers()]).toHaveLength(2), PATIENT);
  return { here, there, problems };
}

async function startRaft(transport: Transport): Promise<void> {
  const node = await openRaftNode({
    self: transport.self,
    members: ['here', 'there'],
    bootstrap: true,
    clusterId: 'compat',
    transport,
    clock: systemClock,
    log: new MemoryRaftLog(),
    machine: await openKvStateMachine({ store: new MemoryStore(), apply: () => new Uint8Array() }),
  });
  onTestFinished(() => node.close({ transfer: false }));
}

function startSync(transport: Transport): void {
  const replicator = replicate(new Text({ replica: 1 }), transport);
  onTestFinished(() => replicator.close());
}

function startRooms(transport: Transport): void {
  const rooms = new Rooms({ transport, store: new MemoryStore(), access: () => 'write' });
  onTestFinished(() => rooms.close());
}

function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(console, 'warn').mockImplementation((text) => void warnings.push(text));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

// The messages of 0.1.0 were captured from a running node of that release.
test.each([
  ['a Raft pre-vote of 0.1.0', startRaft, 'raft', [0, 1, 0, 0]],
  ['a Raft message of a later version', startRaft, 'raft', ['v2', 1, 1, 1]],
  [
    'a sync message of 0.1.0',
    startSync,
    'document',
    { kind: 'exchange', known: Uint8Array.of(5, 5) },
  ],
  ['a sync message of a later version', startSync, 'document', { kind: 'update/2' }],
  ['a room message of a later version', startRooms, 'rooms', { room: 'a', kind: 'join/2' }],
])('%s is reported once', async (_, start, name, message) => {
  const { here, there, problems } = await connect();
  await start(here);
  const channel = there.channel(name, asIs);

  channel.send('here', message);
  channel.send('here', message);

  await vi.waitFor(() => expect(here.status().dropped.rejected).toBe(2), PATIENT);
  expect(problems).toMatchObject([{ code: 'WS_TRANSPORT_UNDECODABLE', peer: 'there' }]);
  expect(problems[0]!.message).toContain(name);
});

test('a client and its server both report messages that they cannot decode', async () => {
  const problems: WebSocketTransportError[] = [];
  const onProblem = (problem: WebSocketTransportError): void => void problems.push(problem);
  await using server = await openClientListener({
    self: 'server',
    listen: { host: '127.0.0.1', port: 0 },
    authenticate: () => ({ id: 'page' }),
    onProblem,
  });
  const nodes = { server: `ws://127.0.0.1:${server.port}` };
  await using client = openClientTransport({ self: 'page', nodes, token: 'secret', onProblem });
  const [toClient, toServer] = [server, client].map((transport): Channel<unknown> => {
    const channel = transport.channel<unknown>('versioned', () => {
      throw new TypeError('unknown version');
    });
    channel.onMessage(() => expect.unreachable());
    return channel;
  });
  await vi.waitFor(() => expect([...server.peers(), ...client.peers()]).toHaveLength(2), PATIENT);

  toClient!.send('page', 2);
  toServer!.send('server', 2);

  await vi.waitFor(() => expect(problems).toHaveLength(2), PATIENT);
  expect(problems.map(({ code, peer }) => `${code} ${peer}`).sort()).toEqual([
    'WS_TRANSPORT_UNDECODABLE page',
    'WS_TRANSPORT_UNDECODABLE server',
  ]);
});

/** A well-formed envelope whose payload no decoder accepts. */
const UNKNOWN_UPDATE = { kind: 'update', bytes: new Uint8Array(12).fill(0xff) };

test('a replicator warns once about updates that it cannot decode', async () => {
  const { here, there } = await connect();
  const warnings = captureWarnings();
  using replicator = replicate(new Text({ replica: 1 }), here);
  const channel = there.channel('document', asIs);

  channel.send('here', UNKNOWN_UPDATE);
  channel.send('here', UNKNOWN_UPDATE);

  await vi.waitFor(() => expect(replicator.status().rejected).toBe(2), PATIENT);
  expect(warnings).toEqual([expect.stringContaining('"there"')]);
});

test.each(['here', 'there'])(
  'a room warns about a payload it cannot decode from %s',
  async (id) => {
    const { here, there } = await connect();
    const warnings = captureWarnings();
    // Replaces the payload of every summary that the node `id` sends.
    const upgraded = (transport: Transport): Parameters<typeof joinRoom>[1]['transport'] => ({
      self: transport.self,
      peers: () => transport.peers(),
      onPeer: (listener) => transport.onPeer(listener),
      channel: (name, decode) => {
        const channel = transport.channel(name, decode);
        return {
          ...channel,
          send: (to, message) => {
            const isReplaced = transport.self === id && message.kind === 'exchange';
            return channel.send(
              to,
              isReplaced ? { ...message, bytes: UNKNOWN_UPDATE.bytes } : message,
            );
          },
        };
      },
    });
    const store = new MemoryStore();
    const rooms = new Rooms({ transport: upgraded(here), store, access: () => 'write' });
    const room = joinRoom(new Document({ replica: 1, schema: {} }), {
      transport: upgraded(there),
      name: 'a',
    });

    await vi.waitFor(() => expect(warnings).toEqual([expect.stringContaining(`"${id}"`)]), PATIENT);
    room.leave();
    await rooms.close();
  },
);
