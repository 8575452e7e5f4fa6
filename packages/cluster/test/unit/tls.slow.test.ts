/** TLS between members and clients, with real sockets and openssl certificates. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { ManualClock } from '@ds/clock/memory';
import { Certificates } from '@ds/transport-ws/internal';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { connectWithClock } from '../../src/api/client/connect-cluster.ts';
import { connectCluster, type MemberHandle, openCluster } from '../../src/index.ts';
import { createProgram } from '../../src/operator/cli/program.ts';
import { freeAddress } from '../free-address.ts';

const KEY = 'a key of the members, 32 characters or more';
const TOKEN = 'a token of the clients, 32 characters or more';
const directory = mkdtempSync(join(tmpdir(), 'ds-cluster-tls-'));
const at = (file: string): string => join(directory, file);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The commands from docs/operations.md. */
function make(name: string, more: string): void {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes';
  const files = `-keyout ${name}.key -out ${name}.crt`;
  const command = `req -x509 ${key} -days 30 -subj /CN=${name} ${more} ${files}`;
  execFileSync('openssl', command.trim().split(/ +/), { cwd: directory, stdio: 'pipe' });
}

const SIGNED =
  '-addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1 -CA ca.crt -CAkey ca.key';
make('ca', '');
make('a', SIGNED);
make('b', SIGNED);
make('other', '');

const tlsOf = (name: string) => ({
  cert: at(`${name}.crt`),
  key: at(`${name}.key`),
  ca: at('ca.crt'),
});
const encrypted = async (): Promise<string> => (await freeAddress()).replace('ws:', 'wss:');

/** The serial number of the certificate that a member presents. */
function serialAt(address: string): Promise<string> {
  const { hostname: host, port } = new URL(address);
  const ca = readFileSync(at('ca.crt'));
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port), ca }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

it('members and clients connect over wss://, and a certificate is rotated', async () => {
  const members = { a: await encrypted(), b: await encrypted() };
  const opened = await Promise.all(
    (['a', 'b'] as const).map((self) => {
      const common = {
        name: 'shop',
        bootstrap: true,
        key: KEY,
        token: TOKEN,
        members,
        onProblem: () => {},
      };
      return openCluster({ ...common, self, directory: at(`data-${self}`), tls: tlsOf(self) });
    }),
  );
  const [a, b] = opened as [MemberHandle, MemberHandle];
  await a.put('colour', 'green');
  expect(await b.get('colour')).toBe('green');
  const text = readFileSync(at('ca.crt'), 'utf8');
  await using client = await connectCluster({ members, token: TOKEN, tls: { ca: text } });
  expect(await client.get('colour')).toBe('green');
  // It fails immediately, not at the connect timeout.
  const others = { members, token: TOKEN, tls: { ca: at('other.crt') }, onProblem: () => {} };
  const failed = await connectWithClock(new ManualClock({ wallMs: Date.now() }), others).catch(
    (error) => error,
  );
  expect(failed).toMatchObject({ code: 'CLUSTER_NOT_CONNECTED' });
  expect(failed.message).toMatch(/certificate.*; see the option ca/);
  const before = await serialAt(members.a);
  make('a', SIGNED);
  await expect.poll(() => serialAt(members.a), { timeout: 60_000 }).not.toBe(before);
  await Promise.all(opened.map((cluster) => cluster.close()));
});

describe('an unusable configuration is rejected with a remedy:', () => {
  const address = 'wss://127.0.0.1:7100';
  const open = (tls: object | undefined, given = address) =>
    openCluster({
      name: 'shop',
      self: 'a',
      key: KEY,
      directory: at('refused'),
      members: { a: given },
      ...(tls && { tls: tls as never }),
    });
  const files = { ...tlsOf('a') };

  it.each<[why: string, tls: object | undefined, address: string, message: string]>([
    ['wss without tls', undefined, address, 'requires tls: { cert, key, ca }'],
    ['tls without wss', files, 'ws://127.0.0.1:7100', 'begin with wss://'],
    ['no file', { ...files, cert: at('none') }, address, 'tls.cert must be a PEM file or PEM text'],
    [
      'no file, or a key that is not shown',
      { ...files, key: 'x' },
      address,
      'the file cannot be read',
    ],
    ['no PEM', { ...files, key: at('notes') }, address, 'tls.key: the file'],
    ['another key', { ...files, key: at('b.key') }, address, 'pass a matching pair'],
    ['another authority', { ...files, ca: at('other.crt') }, address, 'not signed by tls.ca'],
    ['another host', files, 'wss://10.0.0.1:7100', 'issue one with subjectAltName=IP:10.0.0.1'],
    ['a name', files, 'wss://a.example:7100', 'issue one with subjectAltName=DNS:a.example'],
    ['a part is missing', { cert: files.cert }, address, '{ cert, key, ca }'],
  ])('%s', async (_, tls, given, message) => {
    writeFileSync(at('notes'), 'my notes');
    await expect(open(tls, given)).rejects.toThrow(message);
  });

  it('a client with a CA but ws:// addresses', async () => {
    const members = { a: 'ws://127.0.0.1:7100' };
    const connecting = connectCluster({ members, token: TOKEN, tls: { ca: at('ca.crt') } });
    await expect(connecting).rejects.toThrow('begin with wss://');
    const asMember = connectCluster({ members, token: TOKEN, tls: tlsOf('a') });
    await expect(asMember).rejects.toThrow('tls must be { ca }');
  });

  it('an expired CA, also in a bundle with a valid one, on a member and on a client', async () => {
    make('old-ca', '-days 1');
    make('c', SIGNED.replaceAll(' ca.', ' old-ca.'));
    const clock = new ManualClock({ wallMs: Date.now() + 2 * 86_400_000 });
    const [old, valid] = [readFileSync(at('old-ca.crt'), 'utf8'), readFileSync(at('ca.crt'))];
    for (const ca of [old, valid + old]) {
      const tls = { ...tlsOf('c'), ca };
      const options = { tls, readFile: readFileSync, clock, host: '127.0.0.1', onProblem() {} };
      expect(() => new Certificates(options)).toThrow('(CN=old-ca) expired on');
    }
    const client = { members: { a: await encrypted() }, token: TOKEN, tls: { ca: old } };
    await expect(connectWithClock(clock, client)).rejects.toThrow('tls.ca (CN=old-ca) expired on');
  });

  it('an expired or not yet valid certificate', () => {
    const problems: string[] = [];
    const read = (clock: ManualClock): Certificates => {
      const onProblem = (problem: string) => void problems.push(problem);
      return new Certificates({
        tls: tlsOf('b'),
        readFile: readFileSync,
        clock,
        host: '127.0.0.1',
        onProblem,
      });
    };
    const [day, year] = [86_400_000, 365 * 86_400_000];
    expect(() => read(new ManualClock({ wallMs: Date.now() + year }))).toThrow('expired on');
    expect(() => read(new ManualClock({ wallMs: Date.now() - year }))).toThrow(
      'correct the system clock',
    );
    // If the replacement is unusable, the previous certificate stays in use.
    const clock = new ManualClock({ wallMs: Date.now() + day });
    const certificates = read(clock);
    const former = certificates.pem;
    copyFileSync(at('other.crt'), at('b.crt'));
    for (let i = 0; i < 3; i += 1) {
      clock.advance(2_000);
      expect(certificates.pem).toEqual(former);
    }
    expect(problems).toEqual([expect.stringContaining('the previous certificate stays in use')]);
  });
});

describe('ds-cluster', () => {
  it.each([
    ['https', 'https', 'other.crt', 'pass the CA that signed'],
    ['https', 'https', undefined, 'pass the CA that signed'],
    ['https', 'https', 'ca.key', 'holds no PEM certificate'],
    ['https', 'http', 'ca.crt', 'use https://'],
    ['http', 'https', 'ca.crt', 'use http://'],
  ])('gives the remedy if %s is called by %s with the CA %s', async (served, used, ca, remedy) => {
    const pem = { cert: readFileSync(at('a.crt')), key: readFileSync(at('a.key')) };
    const server = served === 'https' ? createTlsServer(pem) : createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    // A command leaves its signal handlers to the end of its process.
    const handlers = vi.spyOn(process, 'once').mockReturnThis();
    onTestFinished(() => {
      handlers.mockRestore();
      server.close().closeAllConnections();
    });
    writeFileSync(at('token'), TOKEN.replaceAll(' ', '-'));
    const endpoint = `${used}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const options = ['-e', endpoint, '--token-file', at('token'), ...(ca ? ['--ca', at(ca)] : [])];
    const running = createProgram().parseAsync([...options, 'status'], { from: 'user' });
    await expect(running).rejects.toThrow(remedy);
  });
});
