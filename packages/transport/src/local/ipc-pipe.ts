/**
 * Carries a relay's messages over Node's IPC channel.
 *
 * The application may use the same channel, so every message is wrapped in an object with the
 * key {@link TAG}, and all others are left to the application.
 */
import { systemClock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';
import type { Pipe, RelayMessage } from './relay.ts';

const TAG = '@ds/transport';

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

/** The messages of a service are not under {@link TAG}, where other relays would take them. */
interface Envelope {
  readonly [TAG]?: readonly RelayMessage[];
  readonly service?: string;
  readonly messages?: readonly RelayMessage[];
}

export function pipeOf(channel: IpcChannel, service?: string): Pipe {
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
export function pipePair(): [Pipe, Pipe] {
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
