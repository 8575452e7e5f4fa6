/** Slow, stalled or disconnected watchers cannot harm their node. */
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { type Clock, systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import type { CoordinationEvent } from '@ds/raft/coordination';
import { expect, it } from 'vitest';
import { KvError } from '../../src/errors.ts';
import { WatchSender } from '../../src/http/watch-sender.ts';
import type { KvNode } from '../../src/node/kv-node.ts';

const MIB = 2 ** 20;
const KEY = Buffer.from('key');
const VALUE = Buffer.alloc(MIB, 'x');

type Listener = (event: CoordinationEvent) => void;

function put(value: Uint8Array, version: number): CoordinationEvent {
  const record = { value, version, lease: undefined };
  return { type: 'put', key: KEY, record, grownBytes: undefined };
}

/** A watch of a store with `entries` one-megabyte values, whose client is not reading yet. */
async function watched(entries: number, clock: Clock = systemClock, get?: () => Promise<void>) {
  const listeners = new Set<Listener>();
  let snapshots = 0;
  const node = {
    get,
    snapshot: async () => {
      snapshots += 1;
      return {
        index: 1,
        entries: (_prefix: Uint8Array, { after }: { after?: Uint8Array }) =>
          Array.from({ length: entries }, (_, i) => [
            Buffer.of(i + 1),
            { value: VALUE, version: 1 },
          ])
            .filter(([key]) => after === undefined || Buffer.compare(key as Buffer, after) > 0)
            .slice(0, 2),
        release: () => void (snapshots -= 1),
      };
    },
    parts: {
      machine: {
        watch: (listener: Listener) => {
          listeners.add(listener);
          return () => listeners.delete(listener);
        },
      },
    },
  } as unknown as KvNode;
  const sender = new WatchSender(node, clock);
  let ended: Promise<void> | undefined;
  const server = createServer((_request, response) => {
    ended = sender.send(response, new Uint8Array(0));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client: Socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.on('error', () => {}).pause();
  client.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  while (ended === undefined) await new Promise(setImmediate);
  return {
    sender,
    client,
    ended,
    tell: (event: CoordinationEvent) => {
      for (const listener of listeners) listener(event);
    },
    left: () => listeners.size + snapshots,
    close: () => {
      client.destroy();
      server.close();
    },
  };
}

it('changes are not buffered without bound for a client that never reads', async () => {
  const { tell, ended, left, close } = await watched(40);
  await new Promise((resolve) => setTimeout(resolve, 100));
  for (let version = 2; version < 100; version += 1) tell(put(VALUE, version));
  await ended;
  expect(left()).toBe(0);
  close();
});

it.each(['a snapshot comes', 'the node closes'])(
  'when %s, a watch ends, and the changes that follow do no harm',
  async (when) => {
    const { sender, client, tell, ended, left, close } = await watched(1);
    await new Promise((resolve) => setTimeout(resolve, 100));
    if (when === 'the node closes') sender.close();
    else tell({ type: 'reset' });
    for (let version = 2; version < 5; version += 1) tell(put(KEY, version));
    client.resume();
    await ended;
    expect(left()).toBe(0);
    close();
  },
);

it('a watch ends when its node is partitioned, instead of silently going stale', async () => {
  const clock = new ManualClock();
  let reads = 0;
  const get = async (): Promise<void> => {
    reads += 1;
    if (reads === 2) throw new KvError('KV_OVERLOADED', 'too much to do');
    if (reads === 3) throw new KvError('KV_NO_LEADER', 'no majority');
  };
  const { client, ended, left, close } = await watched(1, clock, get);
  client.resume();
  for (const read of [1, 2, 3]) {
    while (clock.pendingTimers === 0) await new Promise(setImmediate);
    expect(left()).toBe(1);
    clock.advance(15_000);
    expect(reads).toBe(read);
  }
  await ended;
  expect(left()).toBe(0);
  close();
});

/** A stub client that either reads nothing or drains immediately. */
class Client extends EventEmitter {
  readonly #reads: boolean;
  text = '';
  writableLength = 0;
  writableEnded = false;
  destroyed = false;
  headersSent = true;
  constructor(reads: boolean) {
    super();
    this.#reads = reads;
  }
  setTimeout(): void {}
  writeHead(): void {}
  write(text: string): void {
    if (text.length < 1_000) this.text += text;
    if (!this.#reads) this.writableLength += text.length;
  }
  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

/** A sender on an empty store at version 1, whose events the test emits. */
function emptyStore() {
  const listeners = new Set<Listener>();
  const watch = (listener: Listener) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  const snapshot = async () => ({ index: 1, entries: () => [], release: () => {} });
  const node = { snapshot, parts: { machine: { watch } } } as unknown as KvNode;
  return { listeners, sender: new WatchSender(node, systemClock) };
}

it('a change included in the initial state is not sent again', async () => {
  const { listeners, sender } = emptyStore();
  const client = new Client(true);
  const sent = sender.send(client as unknown as ServerResponse, new Uint8Array(0));
  await new Promise(setImmediate);
  for (const version of [1, 2]) for (const tell of listeners) tell(put(KEY, version));
  expect(client.text.match(/^event: .*$/gm)).toEqual(['event: current', 'event: put']);
  client.destroy();
  await sent;
});

it('the total buffer of slow clients is bounded, and fast clients stay connected', async () => {
  const { listeners, sender } = emptyStore();
  const clients = Array.from({ length: 30 }, (_, i) => new Client(i % 3 === 0));
  const sent = clients.map((client) =>
    sender.send(client as unknown as ServerResponse, new Uint8Array(0)),
  );
  await new Promise(setImmediate);
  for (let version = 2; version < 9; version += 1) {
    for (const tell of listeners) tell(put(Buffer.alloc(MIB, 'x'), version));
    const held = clients.filter(({ destroyed }) => !destroyed);
    const bytes = held.reduce((sum, { writableLength }) => sum + writableLength, 0);
    expect(bytes).toBeLessThanOrEqual(64 * MIB);
  }
  const gone = clients.filter(({ destroyed }) => destroyed);
  expect(gone.length).toBeGreaterThan(0);
  expect(gone.length).toBeLessThan(20);
  expect(clients.every(({ destroyed }, i) => i % 3 !== 0 || !destroyed)).toBe(true);
  for (const client of clients) client.destroy();
  await Promise.all(sent);
  expect(listeners.size).toBe(0);
});
