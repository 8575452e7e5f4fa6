import { EventEmitter } from 'node:events';
import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import { auxiliary } from '../../src/auxiliary-channel.ts';
import { Listeners } from '../../src/channel-table.ts';
import { isTracingRequests } from '../../src/diagnostics.ts';
import * as transport from '../../src/index.ts';
import * as memory from '../../src/memory.ts';
import * as processes from '../../src/processes.ts';
import * as tabs from '../../src/tabs.ts';
import * as threads from '../../src/threads.ts';
import { measurePlain } from '../../src/transport.ts';
import { zeroCopy } from '../../src/zero-copy-channel.ts';

const { MemoryNetwork } = memory;
// Ports are implemented by users and may have extra members.
const clock = ['0.clock'];
const asIs = (plain: unknown): unknown => plain;
const listener = { args: () => [() => {}] };

const questions = () =>
  new transport.Requests({
    transport: new MemoryNetwork().join('a'),
    clock: systemClock,
    name: 'questions',
    decodeRequest: asIs,
    decodeResponse: asIs,
  });

const channel = {
  send: { args: () => ['b', { text: 'hello', list: [1, 2] }], anyKey: ['1'] },
  onMessage: listener,
  onDrain: listener,
  close: { args: () => [] },
  isClosed: { args: () => [] },
};

const transportAndInternals = {
  ...transport,
  Listeners,
  auxiliary,
  zeroCopy,
  isTracingRequests,
  measurePlain,
};
sweepValidation(transportAndInternals, {
  ChannelTable: {
    args: () => [{ maxMessageBytes: 1_000, submit: () => 'queued', onHandlerError: () => {} }],
    methods: { open: { args: () => ['chat', asIs] }, onPeer: listener },
  },
  Listeners: { args: () => [() => {}], methods: { add: listener } },
  Requests: {
    args: () => [
      {
        transport: new MemoryNetwork().join('a'),
        clock: systemClock,
        name: 'questions',
        decodeRequest: asIs,
        decodeResponse: asIs,
        random: () => 0.5,
        maxPending: 10,
        maxServing: 10,
        maxHeldBytes: 1_000,
      },
    ],
    anyKey: clock,
    call: (options: never) => {
      const requests = new transport.Requests<unknown, unknown>(options);
      const stop = requests.serve((_, question) => question);
      return Object.assign(requests, { stop });
    },
    close: (requests: { close(): void }) => requests.close(),
    methods: {
      request: { args: () => ['a', 'why', { timeoutMs: 250, wait: true }] },
    },
  },
  TransportError: 'thrown by the package, not made by its users',
  auxiliary: { args: () => [String] },
  zeroCopy: { args: () => [String] },
  checkNodeId: { args: () => ['a'] },
  copyPlain: { args: () => [{ any: 'data' }], anyKey: ['0'] },
  isTracingRequests: { args: () => [] },
  measurePlain: { args: () => [{ any: 'data' }], anyKey: ['0'] },
});

sweepValidation(memory, {
  MemoryNetwork: {
    args: () => [
      {
        clock: systemClock,
        latencyMs: 1,
        maxMessageBytes: 1_000,
        maxQueuedBytes: 2_000,
        onHandlerError: () => {},
      },
    ],
    anyKey: clock,
    methods: {
      join: { args: () => [`node ${Math.random()}`] },
      cut: { args: () => ['a', 'b'] },
      heal: { args: () => ['a', 'b'] },
    },
  },
});

sweepValidation(
  { serve: (handler: never) => questions().serve(handler) },
  { serve: { args: () => [() => 'because'] } },
);

sweepValidation(
  { channel: () => new MemoryNetwork().join('a').channel('chat', asIs) },
  { channel: { args: () => [], methods: channel } },
);

const local = () => ({
  self: 'a',
  network: 'shop',
  maxMessageBytes: 1_000,
  maxQueuedBytes: 2_000,
  onHandlerError: () => {},
});
const close = (opened: transport.Transport) => opened.close();

/** The parent's end of an IPC channel whose other end is served by a relay. */
function channelToRelay(): processes.IpcChannel {
  const [near, far] = [new EventEmitter(), new EventEmitter()];
  const end = (own: EventEmitter, other: EventEmitter): processes.IpcChannel =>
    Object.freeze(
      Object.create({
        send: (message: object) => queueMicrotask(() => other.emit('message', message)),
        prependListener: own.prependListener.bind(own),
        off: own.off.bind(own),
        listeners: own.listeners.bind(own),
        emit: own.emit.bind(own),
      }),
    );
  new processes.ProcessRelay().add(end(far, near));
  return end(near, far);
}

sweepValidation(threads, {
  ThreadRelay: { args: () => [], methods: { createPort: { args: () => [] } } },
  openThreadTransport: {
    args: () => [{ ...local(), port: new threads.ThreadRelay().createPort() }],
    close,
  },
});

sweepValidation(processes, {
  ProcessRelay: {
    args: () => [],
    methods: { add: { args: () => [channelToRelay()] }, join: { args: () => [local()], close } },
  },
  openProcessTransport: {
    args: () => [{ ...local(), relay: channelToRelay() }],
    // Without `relay`, the call would post to the test runner's own IPC channel.
    call: (options: processes.ProcessTransportOptions) =>
      processes.openProcessTransport(
        options?.self && options.relay === undefined
          ? { ...options, relay: channelToRelay() }
          : options,
      ),
    close,
  },
});

sweepValidation(tabs, {
  openTabTransport: 'needs a browser, and checks the same options as ProcessRelay.join',
});
