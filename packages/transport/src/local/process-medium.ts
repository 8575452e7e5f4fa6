/**
 * Processes: each has Node's IPC channel to the relay, which closes when the process dies.
 *
 * The application may use the same channel, so every message is wrapped in an object with the
 * key {@link TAG}, and all others are left to the application. The channel carries JSON, so frames
 * are base64.
 */
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  builtinModule,
  checkOptions,
  fromBase64,
  object,
  SharedTimer,
  sharedByCopies,
  toBase64,
} from '@ds/internal';
import { TransportError } from '../errors.ts';
import type { Transport } from '../transport.ts';
import { LOCAL_FIELDS, type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import type { Medium } from './medium.ts';
import { type Pipe, Relay, type RelayMessage, relayMedium } from './relay.ts';

const TAG = '@ds/transport';
const REMEDY =
  'the parent must pass this process to ProcessRelay.add as soon as it has forked it. ' +
  'Under PM2, which owns the parent, use @ds/transport-ws on 127.0.0.1';

/** A worker of `node:cluster`, a forked child, or `process` for the parent. */
export interface IpcChannel {
  /** Absent if the process has no IPC channel. */
  send?(
    message: object,
    handle: undefined,
    options: undefined,
    callback: (error: Error | null) => void,
  ): unknown;
  /** Subscribes to an event, as on an `EventEmitter`. */
  prependListener(event: string, listener: (...args: unknown[]) => void): unknown;
  /** Ends a subscription. */
  off(event: string, listener: (...args: unknown[]) => void): unknown;
  /** Returns the listeners of an event, in order. */
  listeners(event: string): object[];
  /** Calls the listeners of an event. */
  emit(event: string, ...args: unknown[]): unknown;
}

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

/** The part of `node:cluster` that this file uses. */
interface Cluster {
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
function closedOnDisconnect<Opened extends Transport>(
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

/** @private The id of the primary on the transports of {@link openPrimaryTransport}. */
export const PRIMARY = 'primary';

/** The limits of a service's messages, which both of its ends must pass. */
type ServiceLimits = Pick<LocalTransportOptions, 'maxMessageBytes' | 'maxQueuedBytes'>;

/** @private The primary's end of a service for its workers. */
export interface PrimaryTransport extends AsyncDisposable {
  readonly transport: Transport;
  /** Its timers do not keep the primary alive once its workers have ended. */
  readonly clock: Clock;
  /** Stops accepting workers, and closes the transport. */
  close(): Promise<void>;
}

/**
 * @private Connects the primary of `node:cluster` with all its present and future workers. Each
 * service has a relay of its own, apart from any {@link ProcessRelay} of the application.
 * @param who the public function to name in errors
 */
export async function openPrimaryTransport(
  who: string,
  service: string,
  limits: ServiceLimits = {},
): Promise<PrimaryTransport> {
  const cluster = builtinModule<Cluster>('node:cluster');
  if (cluster?.isWorker !== false) {
    throw new TypeError(`${who} must be called in the primary process: check cluster.isPrimary`);
  }
  const served = sharedByCopies('transport/primary-services', () => new Set<string>());
  if (served.has(service)) throw new TypeError(`${who} was called twice for '${service}'`);
  served.add(service);
  const relay = new Relay();
  const stops = new Map<IpcChannel, () => void>();
  // A worker that was forked in this tick is listed already, and is announced later.
  const adopt = (worker: IpcChannel): void => {
    if (stops.has(worker)) return;
    stops.set(worker, relay.serve(pipeOf(worker, service)));
    worker.prependListener('exit', () => stops.delete(worker));
  };
  for (const worker of Object.values(cluster.workers ?? {})) adopt(worker);
  cluster.on('fork', adopt);
  const [near, far] = pipePair();
  relay.serve(far);
  const transport = await openLocalTransport({ ...limits, self: PRIMARY }, mediumOn(near));
  let closing: Promise<void> | undefined;
  const leave = async (): Promise<void> => {
    cluster.off('fork', adopt);
    await transport.close();
    for (const stop of stops.values()) stop();
    served.delete(service);
  };
  const close = (): Promise<void> => (closing ??= leave());
  return { transport, clock: backgroundClock, close, [Symbol.asyncDispose]: close };
}

/**
 * @private The worker's end of {@link openPrimaryTransport}, under an id that is never reused.
 * @param serve the public function that the primary must have called
 */
export async function openWorkerTransport(
  who: string,
  service: string,
  serve: string,
  limits: ServiceLimits = {},
): Promise<Transport> {
  if (builtinModule<Cluster>('node:cluster')?.isWorker !== true) {
    throw new TypeError(
      `${who} must be called in a worker of node:cluster: check cluster.isPrimary`,
    );
  }
  const remedy = `the primary must call ${serve} before it forks. PM2 owns its primary, so use Redis there`;
  const medium = mediumOn(pipeOf(process as IpcChannel, service), remedy);
  const transport = await openLocalTransport({ ...limits, self: crypto.randomUUID() }, medium);
  return closedOnDisconnect(process as IpcChannel, transport);
}

const backgroundClock: Clock = {
  now: () => systemClock.now(),
  monotonic: () => systemClock.monotonic(),
  setTimer(delayMs, fire) {
    if (delayMs === 0) return systemClock.setTimer(0, fire);
    // Node's timers can fire up to a millisecond early.
    const timer = setTimeout(fire, Math.ceil(delayMs) + 1).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

export function processMedium(relay: IpcChannel): Medium {
  return mediumOn(pipeOf(relay));
}

function mediumOn(pipe: Pipe, remedy = REMEDY): Medium {
  return relayMedium({
    pipe,
    address: crypto.randomUUID(),
    remedy,
    wrap: (packet) => (ArrayBuffer.isView(packet) ? toBase64(packet) : packet),
    unwrap: (packet) => (typeof packet === 'string' ? fromBase64(packet) : packet),
  });
}

/** The messages of a service are not under {@link TAG}, where other relays would take them. */
interface Envelope {
  readonly [TAG]?: readonly RelayMessage[];
  readonly service?: string;
  readonly messages?: readonly RelayMessage[];
}

function pipeOf(channel: IpcChannel, service?: string): Pipe {
  // A send fails only if the other process is gone, which `disconnect` or `exit` reports. Without a
  // callback, Node would also emit the failure as an `error` event, and end this process.
  const ignoreClosedChannel = (): void => {};
  // A write costs far more than its bytes, so the messages of one tick share one, whatever their nodes.
  let batch: RelayMessage[] = [];
  let timer: SharedTimer | undefined;
  const flush = (): void => {
    if (batch.length === 0) return;
    timer?.cancel();
    timer = undefined;
    const envelope: Envelope =
      service === undefined ? { [TAG]: batch } : { [TAG]: [], service, messages: batch };
    batch = [];
    channel.send!(envelope, undefined, undefined, ignoreClosedChannel);
  };
  return {
    flush,
    post(message) {
      batch.push(message);
      if (message.type !== 'packet') flush();
      else timer = timer?.check() ?? new SharedTimer(systemClock, 0, flush);
    },
    listen(onMessage, onClose) {
      const unwrap = (message: unknown, handle: unknown): void => {
        const envelope = (message ?? {}) as Envelope;
        if (envelope[TAG] !== undefined) {
          if (envelope.service !== service) return;
          for (const each of envelope.messages ?? envelope[TAG]) onMessage(each);
        } else if (channel.listeners('message')[0] === unwrap && !isApplicationListening(channel)) {
          // Several transports may listen, and only the first keeps the message.
          backlogOf(channel).push([message, handle]);
        }
      };
      // A grandchild that has inherited the channel can keep it open beyond the exit.
      const ends = channel === process ? ['disconnect'] : ['disconnect', 'exit'];
      // First in line, because a `once` listener is removed before it is called, and would be missed.
      channel.prependListener('message', Object.assign(unwrap, { [OWN_LISTENER]: true }));
      for (const event of ends) channel.prependListener(event, onClose);
      return () => {
        channel.off('message', unwrap);
        for (const event of ends) channel.off(event, onClose);
      };
    },
  };
}

/** Marks our listeners, also for other copies of this package. */
const OWN_LISTENER = Symbol.for('@ds/transport listener');

function isApplicationListening(channel: IpcChannel): boolean {
  return channel.listeners('message').some((listener) => !(OWN_LISTENER in listener));
}

type Backlog = [message: unknown, handle: unknown][];

const backlogs = new WeakMap<IpcChannel, Backlog>();

/**
 * The application's messages that arrived before it listened. Node queues those only while a
 * channel has no listener at all, so ours must take over that job.
 */
function backlogOf(channel: IpcChannel): Backlog {
  const known = backlogs.get(channel);
  if (known !== undefined) return known;
  const backlog: Backlog = [];
  backlogs.set(channel, backlog);
  const replay = (): void => {
    while (backlog.length > 0 && isApplicationListening(channel)) {
      channel.emit('message', ...backlog.shift()!);
    }
  };
  // Ahead of Node's own replay, whose messages arrived after the transport had closed.
  channel.prependListener('newListener', (event) => {
    if (event === 'message') process.nextTick(replay);
  });
  return backlog;
}

/** Two ends of a pipe within one process. */
function pipePair(): [Pipe, Pipe] {
  const listeners: (((message: RelayMessage) => void) | undefined)[] = [];
  const end = (side: number): Pipe => ({
    post: (message) => queueMicrotask(() => listeners[1 - side]?.(message)),
    listen(onMessage) {
      listeners[side] = onMessage;
      return () => {
        listeners[side] = undefined;
      };
    },
  });
  return [end(0), end(1)];
}
