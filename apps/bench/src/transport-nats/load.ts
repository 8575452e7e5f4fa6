/**
 * The shared workload. A contender is the sender: it starts a private server, and forks itself as
 * the receiver.
 *
 * One-way messages are counted and timed by the receiver. Core NATS has no flow control, so both
 * contenders use the same window, which the receiver acknowledges in quarters. An empty message
 * ends a run, and the receiver answers it with its count and the elapsed time.
 */
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { startNatsServer } from '@ds/demo';
import type { RoundReport } from '../bench.ts';
import { runContender } from '../contender.ts';

export type Role = 'sender' | 'receiver';

/** One process's connection to the other. It also echoes the other's requests. */
export interface Endpoint {
  /** Returns false, without sending, under backpressure. */
  send(payload: Uint8Array): boolean;
  /** Resolves when the backpressure ends. */
  drained(): Promise<void>;
  onMessage(handle: (payload: Uint8Array) => void): void;
  request(payload: Uint8Array): Promise<Uint8Array>;
  /** Resolves when this end can be used. Called after `onMessage`. */
  ready(): Promise<void>;
  close(): Promise<void>;
}

export type Connect = (url: string, self: Role, other: Role) => Promise<Endpoint>;

export const TIMEOUT_MS = 30_000;
const ACK = new Uint8Array(1);
const END = new Uint8Array(0);

/** The limit of unacknowledged messages: 8,192, or 2 MiB if that is less. */
const windowOf = (payloadBytes: number): number => Math.min(8_192, 2 ** 21 / payloadBytes);

export async function run(about: Omit<RoundReport, 'figures'>, connect: Connect): Promise<void> {
  const options = { 'duration-ms': { type: 'string' }, receive: { type: 'string' } } as const;
  const { values } = parseArgs({ options });
  if (values.receive) return receive(await connect(values.receive, 'receiver', 'sender'));
  const durationMs = Number(values['duration-ms']);
  if (!(durationMs > 0)) {
    throw new RangeError(`--duration-ms must be a positive number, got ${values['duration-ms']}`);
  }
  const server = await startNatsServer(abort).catch(abort);
  const receiver = fork(process.argv[1]!, [`--receive=${server.url}`]);
  const onExit = (): never => abort(new Error('the receiver exited unexpectedly'));
  receiver.once('exit', onExit);
  const isListening = once(receiver, 'message');
  const endpoint = await connect(server.url, 'sender', 'receiver');
  const oneWay = oneWaySender(endpoint);
  await Promise.all([endpoint.ready(), isListening]);
  await runContender(
    { ...about, configuration: `${about.configuration}; nats-server ${server.version}` },
    {
      '100 B one-way': (ms) => oneWay(randomBytes(100), ms),
      '4 KiB one-way': (ms) => oneWay(randomBytes(4_096), ms),
      '64 KiB one-way': (ms) => oneWay(randomBytes(65_536), ms),
      '100 B request, 1 in flight': (ms) => roundTrips(endpoint, randomBytes(100), ms),
    },
    { warmUpMs: durationMs / 2, durationMs },
  );
  receiver.off('exit', onExit).disconnect();
  await Promise.all([once(receiver, 'exit'), endpoint.close()]);
  await server.close();
}

function abort({ message }: Error): never {
  console.error(message);
  process.exit(1);
}

async function receive(endpoint: Endpoint): Promise<void> {
  process.once('disconnect', () => process.exit());
  const reply = (payload: Uint8Array): void => {
    if (!endpoint.send(payload)) abort(new Error('an acknowledgement met backpressure'));
  };
  let [count, firstMs, ackEvery] = [0, 0, 0];
  endpoint.onMessage(({ length }) => {
    if (length === 0) {
      reply(Buffer.from(JSON.stringify([count, performance.now() - firstMs])));
      count = 0;
      return;
    }
    if (count === 0) [firstMs, ackEvery] = [performance.now(), windowOf(length) / 4];
    count += 1;
    if (count % ackEvery === 0) reply(ACK);
  });
  await endpoint.ready();
  process.send!('listening');
}

/** Returns a measurement of the messages per second that reach the receiver. */
function oneWaySender(endpoint: Endpoint): (payload: Uint8Array, ms: number) => Promise<number> {
  const replies: Uint8Array[] = [];
  let wake: (() => void) | undefined;
  endpoint.onMessage((payload) => {
    replies.push(payload);
    wake?.();
  });
  const nextReply = async (): Promise<Uint8Array> => {
    if (replies.length === 0) await new Promise<void>((resolve) => (wake = resolve));
    return replies.shift()!;
  };
  return async (payload, durationMs) => {
    const stalled = new Error('the run stalled: messages were lost');
    const watchdog = setTimeout(abort, durationMs + TIMEOUT_MS, stalled);
    const quarter = windowOf(payload.length) / 4;
    const endMs = performance.now() + durationMs;
    let quarters = 0;
    for (; performance.now() < endMs; quarters += 1) {
      if (quarters >= 4) await nextReply();
      for (let i = 0; i < quarter; i += 1) while (!endpoint.send(payload)) await endpoint.drained();
    }
    while (!endpoint.send(END)) await endpoint.drained();
    let report = await nextReply();
    while (report.length === ACK.length) report = await nextReply();
    clearTimeout(watchdog);
    const [count, elapsedMs] = JSON.parse(Buffer.from(report).toString()) as [number, number];
    const sent = quarters * quarter;
    if (count !== sent) throw new Error(`${sent} messages were sent, but ${count} arrived`);
    return (count / elapsedMs) * 1_000;
  };
}

async function roundTrips(endpoint: Endpoint, payload: Uint8Array, ms: number): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() < startMs + ms; count += 1) {
    const echo = await endpoint.request(payload);
    if (echo.length !== payload.length) throw new Error(`the echo has ${echo.length} bytes`);
  }
  return (count / (performance.now() - startMs)) * 1_000;
}
