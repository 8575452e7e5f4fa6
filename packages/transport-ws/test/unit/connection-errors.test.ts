/** The reason for a failed connection reaches both the operator and waiting callers. */
import { connect } from 'node:net';
import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { reservePorts } from '@ds/internal/reserve-ports';
import { Requests, type TransportError } from '@ds/transport';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { notConnected } from '../../src/connection/connection-errors.ts';
import type { WebSocketTransportError } from '../../src/index.ts';
import { openClient, openListener } from '../support/clients.ts';
import { closedAddress, open as openNode, until } from '../support/cluster.ts';

const opened: { close(): Promise<void> }[] = [];

async function open(...args: Parameters<typeof openNode>) {
  const node = await openNode(...args);
  opened.push(node);
  return node;
}

afterEach(async () => {
  vi.restoreAllMocks();
  for (const one of opened.splice(0)) await one.close();
});

/** Records reported errors as `peer: reason`. */
function listening(): { told: string[]; onProblem: (problem: WebSocketTransportError) => void } {
  const told: string[] = [];
  return { told, onProblem: ({ peer, reason }) => told.push(`${peer}: ${reason}`) };
}

function url({ port }: { port: number | undefined }): string {
  return `ws://127.0.0.1:${port}`;
}

async function failureOf(transport: Awaited<ReturnType<typeof open>>, peer: string) {
  using asking = new Requests({
    transport,
    clock: systemClock,
    name: 'questions',
    decodeRequest: String,
    decodeResponse: String,
  });
  return await asking.request(peer, 'why', { timeoutMs: 200, wait: true }).then(
    () => Promise.reject(new Error('it was answered')),
    (error: TransportError) => error,
  );
}

describe('a node that is rejected', () => {
  it.each([
    ['another key', 'b', { key: new Uint8Array(32) }, 'wrong-key'],
    ['a wrong name', 'c', {}, 'wrong-node'],
    ['the connection limit', 'b', {}, 'too-many-connections'],
  ])(
    'for %s is reported once on each side, and to waiting callers',
    async (_, name, options, reason) => {
      const [there, here] = [listening(), listening()];
      const b = await open('b', { maxConnections: 1, onProblem: there.onProblem });
      if (reason === 'too-many-connections') {
        const first = await open('first', { peers: { b: url(b) } });
        await until(() => [...first.peers()].length === 1);
      }
      const a = await open('a', {
        peers: { [name]: url(b) },
        onProblem: here.onProblem,
        ...options,
      });
      await until(() => here.told.length > 0, 'the refusal');
      const error = await failureOf(a, name);
      expect(error).toMatchObject({
        code: 'REQUEST_UNREACHABLE',
        cause: { code: 'WS_TRANSPORT_NOT_CONNECTED', peer: name, reason },
      });
      expect(error.message).toContain((error.cause as Error).message);
      await until(() => b.status().refused[reason as 'wrong-key'] > 5);
      expect(here.told).toEqual([`${name}: ${reason}`]);
      // Only an authenticated peer is named in the error.
      const proved = reason === 'too-many-connections' ? 'a' : undefined;
      expect(there.told).toEqual([`${proved}: ${reason}`]);
    },
  );
});

describe('an unreachable peer', () => {
  const DEAD_AFTER_MS = 1_000;
  /** The eighth failure is reported. The later ones show that it is reported only once. */
  const MANY_FAILURES = 13;

  /** Opens `a` on a manual clock, with an address for `b` at which nothing listens. */
  async function dialing() {
    const { told, onProblem } = listening();
    const clock = new ManualClock();
    const address = await closedAddress();
    const timing = { clock, heartbeatIntervalMs: 100, deadAfterMs: DEAD_AFTER_MS };
    const a = await open('a', { peers: { b: address }, onProblem, ...timing });
    const link = () => a.status().links.b!;
    /** Time passes only between attempts, so none of them times out. */
    const failUntil = async (failures: number) => {
      for (;;) {
        await until(() => link().state === 'waiting', 'a failure');
        if (link().failures >= failures) return;
        clock.advance(1);
      }
    };
    return { a, address, clock, told, failUntil };
  }

  it('is reported only after several attempts, since it may be starting', async () => {
    const { a, address, told, failUntil } = await dialing();
    await failUntil(3);
    expect(told).toEqual([]);
    await failUntil(MANY_FAILURES);
    expect(told).toEqual(['b: undefined']);
    const { cause } = await failureOf(a, 'b');
    expect((cause as Error).message).toBe(
      `no connection with "b" at ${address}: connect ECONNREFUSED ${new URL(address).host}`,
    );
    const unknownPeer = await failureOf(a, 'sever');
    expect((unknownPeer.cause as Error).message).toBe(
      'no address is known for "sever", and it has not connected',
    );
    expect(a.problemWith('a')).toBeUndefined();
  });

  it.each([
    ['is reported again after a stable connection', DEAD_AFTER_MS, 2],
    ['is not reported again while it flaps', DEAD_AFTER_MS - 1, 1],
  ])('has no error while connected, and %s', async (_, upMs, reports) => {
    const { a, clock, told, failUntil } = await dialing();
    await failUntil(MANY_FAILURES);
    // Reserved, because `a` keeps dialling this port after `b` has closed.
    const [port] = await reservePorts(1);
    const b = await open('b', { listen: { port: port! } });
    a.setPeer('b', url(b));
    await until(() => [...a.peers(), ...b.peers()].length === 2);

    // A message halfway through keeps `a` from taking `b` for dead.
    clock.advance(upMs / 2);
    await new Promise((resolve) => {
      a.channel('c', String).onMessage(resolve);
      b.channel('c', String).send('a', 'alive');
    });
    clock.advance(upMs / 2);
    expect(a.problemWith('b')).toBeUndefined();

    await b.close();
    await failUntil(MANY_FAILURES);
    expect(told).toEqual(Array(reports).fill('b: undefined'));
  });
});

describe('a client that is rejected', () => {
  it('is logged with the reason on both sides', async () => {
    const lines = vi.spyOn(console, 'warn').mockImplementation(() => {});
    const listener = await openListener('listener', { onProblem: undefined as never });
    opened.push(listener);
    const page = openClient(
      'alice',
      { listener: url(listener) },
      { token: 'guessed', onProblem: undefined as never },
    );
    opened.push(page);
    await until(() => listener.status().refused['wrong-token'] > 3);
    expect(lines.mock.calls.flat().sort()).toEqual([
      `@ds/transport-ws: no connection with "listener" at ${url(listener)}: authentication failed: unknown token`,
      '@ds/transport-ws: refused a connection: authentication failed: unknown token',
    ]);
    expect(page.problemWith('listener')).toMatchObject({ reason: 'wrong-token' });
    expect(page.problemWith('other')).toMatchObject({ reason: undefined });
  });

  it('is not reported if it only opened a connection, as a browser preconnect does', async () => {
    const { told, onProblem } = listening();
    const listener = await openListener('listener', { onProblem, handshakeTimeoutMs: 20 });
    opened.push(listener);
    const spare = connect(listener.port, '127.0.0.1');
    spare.on('error', () => {});
    await until(() => listener.status().refused['handshake-timeout'] === 1);
    expect(told).toEqual([]);
    spare.destroy();
  });

  it('passes an error thrown by onProblem to onHandlerError', async () => {
    const errors: unknown[] = [];
    const listener = await openListener('listener');
    opened.push(listener);
    const bug = new Error('a bug in onProblem');
    const page = openClient(
      'alice',
      { listener: url(listener) },
      {
        token: 'guessed',
        onHandlerError: (error) => errors.push(error),
        onProblem: () => {
          throw bug;
        },
      },
    );
    opened.push(page);
    await until(() => errors.length > 0);
    expect(errors).toEqual([bug]);
  });
});

it('the ca option is suggested for an untrusted certificate, but not for a host name mismatch', () => {
  const why = (problem: string): string =>
    notConnected('a', 'wss://a.example', { problem, reason: undefined }).message;
  expect(why('self-signed certificate')).toContain('see the option ca');
  const other = "Hostname/IP does not match certificate's altnames: Host: a.example.";
  expect(why(other)).not.toContain('option ca');
});
