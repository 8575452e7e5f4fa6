/** Under a heap of 256 MB, ten times each limit is refused and logged, and others are served. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../support/deployment.ts';
import { backend, files, settingsFor } from '../support/fixtures.ts';
import { callerOf, PROTOCOLS, tlsGateways } from '../support/protocols.ts';

const PROGRAM = fileURLToPath(new URL('../../src/bin.ts', import.meta.url));
const HOOKS = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url).href;
const MAX_CONNECTIONS = 50;

it.each(PROTOCOLS)(
  'over %s',
  async (protocol) => {
    const paths = new Set<string>();
    const shop = await backend(({ url }, response) => {
      paths.add(url!);
      response.end();
    });
    const [port] = (await freePorts(1)) as [number];
    const gateways = { g: { ...tlsGateways().g!, listen: `127.0.0.1:${port}` } };
    const more = { gateways, maxConnections: MAX_CONNECTIONS };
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

    const { ask } = callerOf(protocol, url);
    const body = Buffer.alloc(10 * 2 ** 20);
    expect(await times(4, () => ask({ method: 'POST' }, body))).toEqual([413, 413, 413, 413]);
    await survives('maxBodyBytes');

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
