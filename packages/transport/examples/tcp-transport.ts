import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { deserialize, serialize } from 'node:v8';
import { ChannelTable, checkNodeId, copyPlain, type Transport } from '@ds/transport';

const MAX_MESSAGE_BYTES = 2 ** 20;
const MAX_QUEUED_BYTES = 2 ** 20;
// Messages are measured as MessagePack, and V8's encoding can be several times as large.
const MAX_FRAME_BYTES = 16 * MAX_MESSAGE_BYTES;
const REDIAL_MS = 100;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface TcpOptions {
  readonly self: string;
  readonly listen: Address;
  /** The nodes to dial. Of each pair of nodes, exactly one must dial the other. */
  readonly dial: readonly Address[];
  readonly onSocketError: (error: Error) => void;
  readonly onHandlerError?: (error: unknown) => void;
}

export async function openTcpTransport(options: TcpOptions): Promise<Transport & { port: number }> {
  const { self, onSocketError, onHandlerError } = options;
  checkNodeId(self);
  const sockets = new Set<Socket>();
  const peers = new Map<string, { socket: Socket; incarnation: number }>();
  let incarnation = 0;
  let bytesToSelf = 0;

  const table = new ChannelTable({
    maxMessageBytes: MAX_MESSAGE_BYTES,
    onHandlerError,
    submit(to, channel, message, bytes) {
      if (to === self) return sendToSelf(channel, copyPlain(message), bytes);

      const socket = peers.get(to)?.socket;
      if (!socket?.writable) return 'unreachable';
      if (socket.writableLength >= MAX_QUEUED_BYTES) return 'saturated';
      writeFrame(socket, [channel, copyPlain(message)]);
      return 'queued';
    },
  });

  function sendToSelf(channel: string, copy: unknown, bytes: number): 'queued' | 'saturated' {
    if (bytesToSelf >= MAX_QUEUED_BYTES) return 'saturated';
    bytesToSelf += bytes;
    // A handler must never run inside `send`.
    setImmediate(() => {
      bytesToSelf -= bytes;
      table.deliver(self, channel, copy);
      if (bytesToSelf === 0) table.drain(self);
    });
    return 'queued';
  }

  /** Each side's first frame is `[its id]`, and every later one is `[channel, message]`. */
  function attach(socket: Socket): void {
    sockets.add(socket);
    socket.setNoDelay().setKeepAlive(true, 1_000);
    socket.on('error', onSocketError).on('close', () => sockets.delete(socket));
    writeFrame(socket, [self]);

    let peer: string | undefined;
    readFrames(socket, ([name, message]) => {
      if (peer !== undefined) return table.deliver(peer, name, message);
      peer = name;
      addPeer(peer, socket);
    });
  }

  function addPeer(peer: string, socket: Socket): void {
    checkNodeId(peer);
    if (peer === self) throw new Error(`the node at the other end also has the id '${self}'`);
    // A restarted node may dial before this one has noticed that the old connection is dead.
    dropPeer(peer);

    peers.set(peer, { socket, incarnation: ++incarnation });
    socket.on('drain', () => table.drain(peer));
    socket.on('close', () => {
      if (peers.get(peer)?.socket === socket) dropPeer(peer);
    });
    table.peerChanged({ kind: 'up', peer, incarnation });
  }

  function dropPeer(peer: string): void {
    const connection = peers.get(peer);
    if (connection === undefined) return;
    peers.delete(peer);
    connection.socket.destroy();
    table.peerChanged({ kind: 'down', peer, incarnation: connection.incarnation });
  }

  function dial(address: Address): void {
    if (table.closed) return;
    attach(connect(address).on('close', () => setTimeout(dial, REDIAL_MS, address).unref()));
  }

  const server = createServer(attach).listen(options.listen);
  await once(server, 'listening');
  for (const address of options.dial) dial(address);

  return {
    self,
    port: (server.address() as AddressInfo).port,
    maxMessageBytes: MAX_MESSAGE_BYTES,
    channel: (name, decode) => table.open(name, decode),
    peers: () => [...peers.keys()],
    onPeer: (listener) => table.onPeer(listener),
    status: () => ({ self, peers: [...peers.keys()], ...table.counts() }),
    async close() {
      if (table.closed) return;
      table.close();
      peers.clear();
      for (const socket of sockets) socket.destroy();
      await once(server.close(), 'close');
    },
  };
}

type Frame = [name: string, message?: unknown];

/** TCP is a stream of bytes, so each frame starts with its length. */
function writeFrame(socket: Socket, frame: Frame): void {
  const body = serialize(frame);
  const header = Buffer.alloc(4);
  header.writeUInt32BE(body.length);
  socket.write(Buffer.concat([header, body]));
}

function readFrames(socket: Socket, receive: (frame: Frame) => void): void {
  let pending = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    try {
      while (pending.length >= 4 && !socket.destroyed) {
        const end = 4 + pending.readUInt32BE();
        if (end > MAX_FRAME_BYTES) throw new RangeError(`a frame of ${end} bytes is too large`);
        if (end > pending.length) return;
        receive(deserialize(pending.subarray(4, end)));
        pending = pending.subarray(end);
      }
    } catch (cause) {
      socket.destroy(new Error('the peer sent an invalid frame', { cause }));
    }
  });
}
