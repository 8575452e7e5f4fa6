/**
 * Processes: each has Node's IPC channel to the relay, which closes when the process dies. The
 * channel carries JSON, so frames are base64.
 */
import { argument, builtinModule, checkOptions, fromBase64, object, toBase64 } from '@ds/internal';
import { TransportError } from '../errors.ts';
import type { Transport } from '../transport.ts';
import { type IpcChannel, pipeOf, pipePair } from './ipc-pipe.ts';
import { LOCAL_FIELDS, type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import type { Medium } from './medium.ts';
import { type Pipe, Relay, relayMedium } from './relay.ts';

const REMEDY =
  'the parent must pass this process to ProcessRelay.add as soon as it has forked it. ' +
  'Under PM2, which owns the parent, use @ds/transport-ws on 127.0.0.1';

/** Options of {@link openProcessTransport}. */
export interface ProcessTransportOptions extends LocalTransportOptions {
  /** The channel to the process that runs the relay. @default process, which leads to the parent */
  readonly relay?: IpcChannel | undefined;
}

const CHANNEL = object<IpcChannel>(
  'a cluster worker or a child process with an IPC channel',
  'send',
  'prependListener',
  'off',
  'listeners',
  'emit',
);

/**
 * Connects child processes, and forwards their messages without decoding them. It needs no closing.
 *
 * @example
 * ```ts
 * const relay = new ProcessRelay();
 * for (const NODE of ['a', 'b', 'c']) relay.add(cluster.fork({ NODE }));
 * ```
 */
export class ProcessRelay {
  readonly #relay = new Relay();
  readonly #children = new WeakSet<IpcChannel>();

  /** Serves `child` until it exits, and returns it. Call it in the tick of the fork. */
  add<Child extends IpcChannel>(child: Child): Child {
    argument('ProcessRelay.add', child, CHANNEL);
    if (!this.#children.has(child)) this.#relay.serve(pipeOf(child));
    this.#children.add(child);
    return child;
  }

  /** Opens a transport for a node in the relay's own process. */
  async join(options: LocalTransportOptions): Promise<Transport & AsyncDisposable> {
    checkOptions('ProcessRelay.join', options, LOCAL_FIELDS);
    const [near, far] = pipePair();
    this.#relay.serve(far);
    return openLocalTransport(options, mediumOn(near));
  }
}

/**
 * Joins the processes of the parent's {@link ProcessRelay}. The open transport keeps its process
 * alive. Once a worker of `node:cluster` is disconnected, its channels report `isClosed()`, and `send`
 * to a peer returns `'unreachable'`. The application's own `message` listeners also see the
 * transport's packets, and should ignore objects with the key `'@ds/transport'`.
 *
 * @throws {TransportError} `TRANSPORT_NODE_ID_IN_USE` or `TRANSPORT_UNAVAILABLE`
 * @example
 * ```ts
 * const transport = await openProcessTransport({ self: process.env.NODE });
 * ```
 */
export async function openProcessTransport(
  options: ProcessTransportOptions,
): Promise<Transport & AsyncDisposable> {
  const { relay = process as IpcChannel } = checkOptions('openProcessTransport', options, {
    ...LOCAL_FIELDS,
    relay: CHANNEL,
  });
  if (relay.send === undefined) {
    throw new TransportError(
      'TRANSPORT_UNAVAILABLE',
      'this process has no IPC channel; start it with cluster.fork or child_process.fork, or call ProcessRelay.join in the parent',
    );
  }
  return closedOnDisconnect(relay, await openLocalTransport(options, processMedium(relay)));
}

/** The part of `node:cluster` that this package uses. */
export interface Cluster {
  readonly isWorker: boolean;
  readonly workers?: Record<string, IpcChannel>;
  on(event: 'fork', listener: (worker: IpcChannel) => void): unknown;
  off(event: 'fork', listener: (worker: IpcChannel) => void): unknown;
}

/**
 * A worker is disconnected so that it exits, after its servers have answered their last requests.
 * It can never reconnect, so its channels report `isClosed()`, on which protocols stop their timers.
 * Nothing else changes: the application has not closed them, and may still be finishing a job.
 */
export function closedOnDisconnect<Opened extends Transport>(
  relay: IpcChannel,
  transport: Opened,
): Opened {
  if (relay !== process || !builtinModule<Cluster>('node:cluster')?.isWorker) return transport;
  const open = transport.channel.bind(transport);
  const channel: Transport['channel'] = (name, decode) => {
    const opened = open(name, decode);
    return { ...opened, isClosed: () => !process.connected || opened.isClosed() };
  };
  return Object.assign(transport, { channel });
}

export function processMedium(relay: IpcChannel): Medium {
  return mediumOn(pipeOf(relay));
}

export function mediumOn(pipe: Pipe, remedy: string = REMEDY): Medium {
  return relayMedium({
    pipe,
    address: crypto.randomUUID(),
    remedy,
    wrap: (packet) => (ArrayBuffer.isView(packet) ? toBase64(packet) : packet),
    unwrap: (packet) => (typeof packet === 'string' ? fromBase64(packet) : packet),
  });
}
