/** The `ds-gateway` command, as a gateway and as a sidecar. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { openSidecar, type SidecarSettings } from '../../src/index.ts';
import {
  CERTIFICATE,
  CERTIFICATE_KEY,
  OTHER_CERTIFICATE,
  OTHER_KEY,
} from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, files, listen, open, read, readTls, settingsFor } from '../support/fixtures.ts';
import { startNameServer } from '../support/name-server.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const built = mkdtempSync(join(tmpdir(), 'ds-gateway-bin-'));
beforeAll(() => build(program({ bin: here('../../src/bin.ts') }, built)));
afterAll(() => rmSync(built, { recursive: true }));

function run(...args: string[]) {
  const child = spawn(process.execPath, [join(built, 'bin.mjs'), ...args]);
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (part) => (output.stdout += part));
  child.stderr.on('data', (part) => (output.stderr += part));
  const exited = once(child, 'close').then(([code]) => code as number);
  onTestFinished(async () => {
    child.stdin.end();
    child.kill();
    await exited;
  });
  const printed = (text: string): Promise<void> =>
    until(() => {
      if ((output.stdout + output.stderr).includes(text)) return true;
      if (child.exitCode !== null) throw new Error(`it exited: ${output.stderr}`);
      return false;
    });
  return { child, output, exited, printed };
}

const sidecar = (settings: SidecarSettings, ...command: string[]) =>
  run('sidecar', '--settings', files()('sidecar.json', settings), '--', ...command);

it('a gateway follows its settings file, and keeps the previous one if it is invalid', async () => {
  const write = files();
  const file = write('settings.json', settingsFor([await backend('old')]));
  const { child, output, exited, printed } = run('--settings', file);
  await printed('is ready at');
  const [url] = /http:\S+/.exec(output.stdout)!;
  const next = [await backend('new')];
  write('settings.json', settingsFor(next, { attempts: 0 }));
  await printed('the previous settings stay in effect');
  expect(output.stderr).toContain(`${file}: route '/': attempts must be an integer from 1 to 10`);
  expect(await read(url)).toBe('old');
  const mistyped = write('mistyped.json', settingsFor(next, { service: 'Shop' }));
  expect(await run('--settings', mistyped, '--check').exited).toBe(1);

  write('settings.json', settingsFor(next));
  await printed('reloaded');
  expect(await read(url)).toBe('new');
  expect(await run('--settings', file, '--check').exited).toBe(0);
  child.kill('SIGTERM');
  expect(await exited).toBe(0);
});

describe('the sidecar', () => {
  const hasPython = spawnSync('python3', ['--version']).status === 0;

  it.skipIf(!hasPython)(
    'hides the loss of a backend from a Python program',
    async ({ annotate }) => {
      // The doomed backend dies with requests in flight, one of them within its headers.
      const served = { doomed: 0, survivor: 0 };
      const held: ServerResponse[] = [];
      const doomed = createServer(({ url }, response) => {
        if (url === '/ready') response.end();
        else if (++served.doomed <= 50) response.end('doomed');
        else if (held.push(response) === 2) {
          response.socket!.write('HTTP/1.1 200 OK\r\n', () => {
            doomed.close().closeAllConnections();
          });
        }
      });
      const survivor = await backend((_, response) => {
        if (!doomed.listening) served.survivor += 1;
        response.end('survivor');
      });
      const { address, records } = await startNameServer();
      const ports = [await listen(doomed), Number(new URL(survivor).port)];
      records.set('host.test', ['127.0.0.1']);
      records.set(
        '_api._tcp.orders.test',
        ports.map((port) => [0, 1, port, 'host.test']),
      );
      const internal = `127.0.0.1:${(await freePorts(1))[0]}`;
      const services = { orders: { srv: 'http://_api._tcp.orders.test' } };
      const settings = { services, internal, dnsServers: [address] };
      const { child, output, exited } = sidecar(
        settings,
        'python3',
        here('../support/orders-client.py'),
      );

      await until(() => served.survivor >= 200 || child.exitCode !== null);
      expect(await read(`http://${internal}/metrics`)).toContain(
        'route="/orders",outcome="admitted"',
      );
      child.stdin.end();
      expect(await exited).toBe(7);
      const report = JSON.parse(output.stdout);
      expect(report).toMatchObject({ answers: ['doomed', 'survivor'], failures: [] });
      await annotate(`${report.requests} requests, none failed`);
    },
  );

  it('outlives a program that makes calls while it shuts down', async () => {
    const source = `
      const call = async () => console.log(await (await fetch(process.env.DS_SIDECAR_URL + '/shop')).text());
      process.on('SIGTERM', () => call().then(() => process.exit(3)));
      process.stdin.resume();
      call();`;
    const services = { shop: [await backend('served')] };
    const { child, output, exited, printed } = sidecar(
      { services },
      process.execPath,
      '-e',
      source,
    );
    await printed('served');
    child.kill('SIGTERM');
    expect([await exited, output.stdout]).toEqual([3, 'served\nserved\n']);
  });

  it.each([
    [137, ['sh', '-c', 'kill -9 $$']],
    [127, ['/no/such/program']],
    [126, ['/dev/null/program']],
    [1, []],
  ])('exits with %d for %j', async (code, command) => {
    expect(await sidecar({ services: { shop: [] } }, ...command).exited).toBe(code);
  });

  it('connects two programs over mutual TLS, and admits no other peer', async () => {
    const write = files();
    const [one, other] = [write('one', CERTIFICATE), write('other', OTHER_CERTIFICATE)];
    const app = await backend(({ url, headers }, response) => {
      response.end(`${url} for ${headers['x-peer-name']} with ${headers['x-api-key']}`);
    });
    const server = await openSidecar({
      settings: {
        inbound: { listen: '127.0.0.1:0', app },
        tls: { certFile: one, keyFile: write('key', CERTIFICATE_KEY), caFile: other },
      },
    });
    onTestFinished(() => server.close());
    const client = await openSidecar({
      settings: {
        services: { orders: [server.inboundUrl!] },
        tls: { certFile: other, keyFile: write('other-key', OTHER_KEY), caFile: one },
      },
    });
    onTestFinished(() => client.close());
    const headers = { 'x-api-key': 'own' };
    expect(await read(`${client.url}/orders/7?a`, { headers })).toBe('/7?a for other with own');
    await expect(readTls(server.inboundUrl!, { ca: CERTIFICATE })).rejects.toThrow();
    await until(() => server.status().isReady);
    await server.drainInbound(0);
    expect(server.status().isReady).toBe(false);
  });

  it('tells the program the host that the gateway was asked for', async () => {
    const app = await backend(({ headers }, response) => response.end(headers['x-forwarded-host']));
    const sidecar = await openSidecar({ settings: { inbound: { listen: '127.0.0.1:0', app } } });
    onTestFinished(() => sidecar.close());
    const { url } = await open(settingsFor([sidecar.inboundUrl!]));
    const headers = { 'x-forwarded-host': 'other.test' };
    expect(await read(url, { headers })).toBe(new URL(url).host);
  });

  it('keeps its outbound listener on loopback', async () => {
    const settings = { services: { shop: [] }, outbound: '0.0.0.0:15001' };
    await expect(openSidecar({ settings })).rejects.toThrow('outbound must be');
  });
});
