/** Worker threads: each has a message port to the relay, which Node closes when the thread ends. */
import type { MessagePort as NodePort } from 'node:worker_threads';
import { checkOptions, object, required } from '@ds/internal';
import { TransportError } from '../errors.ts';
import type { Transport } from '../transport.ts';
import { LOCAL_FIELDS, type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import type { Medium, Packet } from './medium.ts';
import { type Pipe, Relay, relayMedium } from './relay.ts';

/** The host's `MessagePort`. Naming Node's would make the declarations need Node's types. */
type Port = InstanceType<typeof MessagePort>;

/** Options of {@link openThreadTransport}. */
export interface ThreadTransportOptions extends LocalTransportOptions {
  /** A port from {@link ThreadRelay.createPort}. The transport closes it when it closes. */
  readonly port: Port;
}

/**
 * Connects worker threads, and forwards their messages. It needs no closing, and does not keep its
 * thread alive. While that thread is blocked, no message is delivered.
 *
 * @example
 * ```ts
 * const relay = new ThreadRelay();
 * const port = relay.createPort();
 * new Worker('./worker.js', { workerData: { port }, transferList: [port] });
 * ```
 */
export class ThreadRelay {
  readonly #relay = new Relay();

  /**
   * Returns a port for one node. Transfer it to a worker, or use it in this thread.
   * @throws {TransportError} `TRANSPORT_UNAVAILABLE` in a browser
   */
  createPort(): Port {
    const { port1, port2 } = new MessageChannel();
    if (asNodePort(port1).on === undefined) {
      throw new TransportError(
        'TRANSPORT_UNAVAILABLE',
        "ThreadRelay needs Node's message ports; connect web workers with openTabTransport of @ds/transport/tabs",
      );
    }
    this.#relay.serve(pipeOf(port1));
    asNodePort(port1).unref();
    return port2;
  }
}

/**
 * Joins the threads of a {@link ThreadRelay}. The open transport keeps its thread alive. Web
 * workers use `@ds/transport/tabs` instead.
 *
 * @throws {TransportError} `TRANSPORT_NODE_ID_IN_USE` or `TRANSPORT_UNAVAILABLE`
 * @example
 * ```ts
 * const transport = await openThreadTransport({ self: 'a', port: workerData.port });
 * ```
 */
export async function openThreadTransport(
  options: ThreadTransportOptions,
): Promise<Transport & AsyncDisposable> {
  const { port } = checkOptions('openThreadTransport', options, {
    ...LOCAL_FIELDS,
    port: required(
      object<NodePort>('a port from ThreadRelay.createPort', 'postMessage', 'on', 'close'),
    ),
  });
  return openLocalTransport(options, threadMedium(port));
}

export function threadMedium(port: Port): Medium {
  const join = relayMedium({
    pipe: pipeOf(port),
    address: crypto.randomUUID(),
    remedy: 'pass a new port from ThreadRelay.createPort to each transport',
    wrap: (packet) => packet,
    unwrap: (packet) => packet as Packet,
  });
  return async (endpoint) => {
    const { post, leave } = await join(endpoint);
    return {
      post,
      async leave() {
        await leave();
        port.close();
      },
    };
  };
}

function asNodePort(port: Port): NodePort {
  return port as unknown as NodePort;
}

function pipeOf(given: Port): Pipe {
  const port = asNodePort(given);
  return {
    post: (message) => port.postMessage(message),
    listen(onMessage, onClose) {
      port.on('message', onMessage).on('close', onClose);
      return () => void port.off('message', onMessage).off('close', onClose);
    },
  };
}
