/** Under a heap of 256 MB, ten times each limit is refused and logged, and others are served. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { expect, it, onTestFinished } from 'vitest';
import { CERTIFICATE } from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, files, settingsFor } from '../support/fixtures.ts';
import { dataFrames, headersFrame, PREFACE, SETTINGS_ACK } from '../support/frames.ts';
import { callerOf, PROTOCOLS, tlsGateways } from '../support/protocols.ts';

const PROGRAM = fileURLToPath(new URL('../../src/bin.ts', import.meta.url));
const HOOKS = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url).href;
const MAX_CONNECTIONS = 50;

/** Acknowledges the first settings, sends the frames, and waits for the gateway to hang up. */
async function sendFrames(port: number, frames: Iterable<Buffer>): Promise<void> {
  const socket = connectTls({ port, host: '127.0.0.1', ca: CERTIFICATE, ALPNProtocols: ['h2'] });
  onTestFinished(() => void socket.destroy());
  const closed = new Promise((resolve) => socket.on('error', () => {}).once('close', resolve));
  socket.write(PREFACE);
  await once(socket, 'data');
  socket.resume().write(SETTINGS_ACK);
  Readable.from(frames, { highWaterMark: 1 }).pipe(socket, { end: false });
  await closed;
}

function* tooManyStreams(): Generator<Buffer> {
  yield Buffer.concat(Array.from({ length: 2_560 }, (_, at) => headersFrame(2 * at + 1, '/')));
}

/** Ten uploads, each of which fills the window that all of them must share. */
function* tooMuchInTransit(): Generator<Buffer> {
  for (let stream = 1; stream < 20; stream += 2) {
    yield headersFrame(stream, '/held/large');
    yield* Array(16).fill(dataFrames(stream));
  }
}

it.each(PROTOCOLS)(
  'over %s',
  async (protocol) => {
    const paths = new Set<string>();
    const shop = await backend(({ url }, response) => {
      if (url!.startsWith('/held')) return;
      paths.add(url!);
      response.end();
    });
    const [port] = (await freePorts(1)) as [number];
    const gateways = { g: { ...tlsGateways().g!, listen: `127.0.0.1:${port}` } };
    const route = { service: 'shop', public: true, timeoutMs: 60_000 };
    const routes = {
      '/': route,
      '/held/one': { ...route, maxConcurrent: 1 },
      '/held/large': { ...route, maxBodyBytes: 2 ** 30 },
    };
    const more = { gateways, routes, maxConnections: MAX_CONNECTIONS };
    const settings = files()(
      'settings.json',
      settingsFor({ backends: [shop], healthCheck: false }, {}, more),
    );
    const flags = ['--max-old-space-size=256', '--conditions=@ds/source', '--import', HOOKS];
    const child = spawn(process.execPath, [...flags, PROGRAM, '--settings', settings]);
    onTestFinished(() => void child.kill('SIGKILL'));
    let log = '';
    child.stderr.on('data', (text) => (log += text));
    await once(child.stdout.resume(), 'data');

    const url = `https://127.0.0.1:${port}`;
    const other = callerOf(protocol, url);
    const survives = async (setting: string): Promise<void> => {
      await until(() => log.includes(setting) || child.exitCode !== null);
      expect((await other.ask({ path: '/other' })).status).toBe(200);
    };
    const times = (count: number, ask: () => Promise<{ status: number }>) =>
      Promise.all(
        Array.from({ length: count }, () =>
          ask().then(
            ({ status }) => status,
            () => 'closed',
          ),
        ),
      );
    const expectRefused = (outcomes: unknown[], status: number): void =>
      expect(outcomes.filter((each) => each !== status && each !== 'closed')).toEqual([]);

    // The second request compresses to 1 KB over HTTP/2, and expands to 3 MB.
    for (const long of [Array(3).fill('a'.repeat(55_000)), Array(1_000).fill('a'.repeat(3_000))]) {
      const { ask } = callerOf(protocol, url);
      const count = protocol === 'HTTP/2' ? 100 : 10;
      expectRefused(await times(count, () => ask({ headers: { 'x-long': long } })), 431);
      await survives('--max-http-header-size');
    }

    const fields = { x: Array(20_000).fill('a') };
    expectRefused(await times(1, () => callerOf(protocol, url).ask({ headers: fields })), 431);

    const { ask, begin } = callerOf(protocol, url);
    const body = Buffer.alloc(10 * 2 ** 20);
    expect(await times(4, () => ask({ method: 'POST' }, body))).toEqual([413, 413, 413, 413]);
    const withoutLength = () => {
      const { upload, answer } = begin({ method: 'POST' });
      upload.write(body);
      upload.end();
      return answer.finally(() => upload.destroy());
    };
    expect(await times(2, withoutLength)).toEqual([413, 413]);
    await survives('maxBodyBytes');

    // One caller gets the only slot, and never an answer.
    const shed: unknown[] = [];
    for (let caller = 0; caller < 10; caller += 1) {
      const asked = times(1, () => callerOf(protocol, url).ask({ path: '/held/one' }));
      void asked.then((outcomes) => shed.push(...outcomes));
    }
    await until(() => shed.length === 9);
    expect(shed).toEqual(Array(9).fill(503));
    await survives('maxConcurrent');

    if (protocol === 'HTTP/2') {
      await sendFrames(port, tooManyStreams());
      await survives('256 HTTP/2 streams');
      await sendFrames(port, tooMuchInTransit());
      await survives('without acknowledging');
    }

    // Requests beyond the limits of streams and of maxConcurrent wait for their turn.
    await ask({ path: '/other' });
    const count = protocol === 'HTTP/2' ? 2_560 : 1_000;
    expect(new Set(await times(count, () => ask({ path: '/other' })))).toEqual(new Set([200]));

    const sockets = Array.from({ length: 10 * MAX_CONNECTIONS }, () =>
      connect(port, '127.0.0.1').on('error', () => {}),
    );
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
    });
    await survives('maxConnections');
    expect([...paths]).toEqual(['/other']);
  },
  120_000,
);
