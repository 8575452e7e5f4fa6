/**
 * The `Transport` port over NATS.
 *
 * Send path: `Channel.send` -> ChannelTable (validation, size limit) -> Session (batching,
 * encryption) -> NatsSocket. On the receive path, Peering routes each packet to its session.
 */
import { orAborted, runDetached } from '@ds/internal';
import { Loopback } from '@ds/internal/frames';
import { ChannelTable, type NodeId, type Transport, type TransportStatus } from '@ds/transport';
import type { DropReason, NatsTransportError } from './errors.ts';
import { type NatsTransportOptions, resolveOptions } from './options.ts';
import { Peering } from './peering.ts';
import { Problems } from './problems.ts';
import { NatsSocket } from './socket.ts';

/** The result of {@link NatsTransport.status}. */
export interface NatsTransportStatus extends TransportStatus {
  /** The `host:port` of the connected NATS server, or undefined while there is none. */
  readonly server: string | undefined;
  /** Dropped packets, counted by reason. */
  readonly refused: Readonly<Record<DropReason, number>>;
  /** The bytes that peers have not acknowledged yet, in total. */
  readonly queuedBytes: number;
}

/**
 * A cluster node's transport. Peers are discovered, so it has no `setPeer` or `removePeer`.
 * `close()` sends the buffered messages and a goodbye to each peer, and waits up to `deadAfterMs`
 * for the server to receive them.
 */
export interface NatsTransport extends Transport, AsyncDisposable {
  /** Returns the likely reason why `peer` is down, or undefined if it is connected. */
  problemWith(peer: NodeId): NatsTransportError | undefined;
  /** Publishes the buffered messages now instead of at the end of the tick. */
  flush(): void;
  /** Returns the transport's counters, the connected server and the dropped packets. */
  status(): NatsTransportStatus;
}

/**
 * Connects to NATS, checks the permissions, and resolves without waiting for peers; `onPeer`
 * reports each one. Open your channels in the same tick, or you may miss messages. From then on the
 * transport reconnects until it is closed.
 *
 * @throws {TypeError | RangeError} for invalid options.
 * @throws {NatsTransportError} `NATS_TRANSPORT_UNREACHABLE`, `NATS_TRANSPORT_UNAUTHORIZED`,
 *   `NATS_TRANSPORT_FORBIDDEN` or `NATS_TRANSPORT_SERVER_ERROR`.
 * @example
 * ```ts
 * const servers = 'nats://127.0.0.1:4222';
 * await using transport = await openNatsTransport({ self: 'a', cluster: 'chat', key, servers });
 * transport.channel('chat', String).onMessage((from, text) => console.log(from, text));
 * ```
 */
export function openNatsTransport(options: NatsTransportOptions): Promise<NatsTransport> {
  return runDetached(() => open(options));
}

async function open(given: NatsTransportOptions): Promise<NatsTransport> {
  const options = resolveOptions(given);
  given.signal?.throwIfAborted();
  const { self, clock, maxMessageBytes, maxQueuedBytes, onHandlerError } = options;
  const problems = new Problems(options);
  const table: ChannelTable = new ChannelTable({
    maxMessageBytes,
    onHandlerError,
    onRejected: (rejection) => problems.undecodable(rejection),
    submit: (to, channel, message, bytes) => {
      const route = to === self ? loopback : peering.sessionWith(to);
      return route?.submit(channel, message, bytes) ?? 'unreachable';
    },
  });
  const loopback = new Loopback({
    clock,
    maxQueuedBytes,
    deliver: (channel, plain) => table.deliver(self, channel, plain),
    drained: () => table.drain(self),
  });
  const socket = new NatsSocket(options, {
    up: () => {
      if (table.closed) return;
      problems.serverConnected();
      peering.start();
    },
    down: () => peering.stop(),
    problem: (error) => problems.server(error),
    receive: (subject, packet) => peering.receive(subject, packet),
  });
  const peering: Peering = new Peering(options, socket, table, problems);

  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    if (closing === undefined) {
      // Assigned first, because a listener of the `down` events may call `close` again.
      closing = Promise.resolve().then(() => socket.close());
      peering.stop();
      table.close();
      loopback.close();
    }
    return closing;
  };

  try {
    await orAborted(socket.open(), given.signal);
  } catch (error) {
    await close();
    throw error;
  }
  return {
    self,
    maxMessageBytes,
    channel: (name, decode) => table.open(name, decode),
    peers: () => peering.ids(),
    onPeer: (listener) => table.onPeer(listener),
    problemWith: (peer) =>
      peer === self || peering.sessionWith(peer) ? undefined : problems.with(peer),
    flush: () => peering.flush(),
    status: () => ({
      self,
      peers: peering.ids(),
      ...table.counts(),
      server: socket.server,
      refused: problems.counts(),
      queuedBytes: peering.ids().reduce((sum, id) => sum + peering.sessionWith(id)!.queuedBytes, 0),
    }),
    close,
    [Symbol.asyncDispose]: close,
  };
}
