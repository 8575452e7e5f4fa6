/**
 * Processes: each has Node's IPC channel to the relay, which closes when the process dies.
 *
 * The application may use the same channel, so every message is wrapped in an object with the one
 * key {@link TAG}, and all others are left to the application. The channel carries JSON, so frames
 * are base64.
 */
import { systemClock } from '@ds/clock';
import { argument, checkOptions, fromBase64, object, SharedTimer, toBase64 } from '@ds/internal';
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
 * alive. The application's own `message` listeners also see its packets, and should ignore objects
 * with the key `'@ds/transport'`.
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
  return openLocalTransport(options, processMedium(relay));
}

export function processMedium(relay: IpcChannel): Medium {
  return mediumOn(pipeOf(relay));
}

function mediumOn(pipe: Pipe): Medium {
  return relayMedium({
    pipe,
    address: crypto.randomUUID(),
    remedy: REMEDY,
    wrap: (packet) => (ArrayBuffer.isView(packet) ? toBase64(packet) : packet),
    unwrap: (packet) => (typeof packet === 'string' ? fromBase64(packet) : packet),
  });
}

function pipeOf(channel: IpcChannel): Pipe {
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
    const envelope = { [TAG]: batch };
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
        const own = (message as { [TAG]?: readonly RelayMessage[] } | null)?.[TAG];
        if (own !== undefined) for (const each of own) onMessage(each);
        // Several transports may listen, and only the first keeps the message.
        else if (channel.listeners('message')[0] === unwrap && !isApplicationListening(channel)) {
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
