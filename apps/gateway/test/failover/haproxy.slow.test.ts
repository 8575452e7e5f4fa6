/** Two `ds-gateway` processes behind a real HAProxy. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { openCluster } from '@ds/cluster';
import { freePorts } from '@ds/demo';
import type { GatewayStatus, Plan, Settings } from '@ds/gateway';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { PROGRAMS } from '../../programs.ts';

const HAPROXY = '/usr/sbin/haproxy';
const SECRET = 'a secret of more than thirty-two characters';
/** How long a gateway waits for the owner of a bucket, before it limits locally. */
const OWNER_TIMEOUT_MS = 1_000;
const NAMES = ['g1', 'g2'] as const;

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'ds-gateway-failover-'));
afterAll(() => rmSync(directory, { recursive: true }));

function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

function start(command: string, args: string[], env = {}): ChildProcess {
  const child = spawn(command, args, { stdio: 'ignore', env: { ...process.env, ...env } });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  return child;
}

async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await sleep(20);
}

async function deploy(plan: Plan, flags: string[] = [], env = {}) {
  const backend = { requests: 0 };
  const shop = createServer(({ url }, response) => {
    if (url !== '/ready') backend.requests += 1;
    response.end();
  });
  await once(shop.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => shop.close().closeAllConnections());

  const [front, ...ports] = await freePorts(5);
  const addresses = NAMES.map((name, index) => {
    return { name, listen: ports[2 * index]!, internal: ports[2 * index + 1]! };
  });
  const settings: Settings = {
    gateways: Object.fromEntries(
      addresses.map(({ name, listen, internal }) => {
        return [name, { listen: `127.0.0.1:${listen}`, internal: `127.0.0.1:${internal}` }];
      }),
    ),
    services: { shop: [`http://127.0.0.1:${(shop.address() as AddressInfo).port}`] },
    plans: { plan },
    callers: { ada: { plan: 'plan', keyHash: createHash('sha256').update('ada').digest('hex') } },
    routes: { '/': { service: 'shop', timeoutMs: 60_000 } },
  };
  const args = ['--settings', write('settings.json', JSON.stringify(settings)), ...flags];
  args.push('--key-file', write('key', SECRET));
  const gateways = NAMES.map((name) =>
    start(process.execPath, [join(directory, 'gateway.mjs'), name, ...args], env),
  );
  const statuses = (): Promise<(GatewayStatus | undefined)[]> =>
    Promise.all(
      addresses.map(({ internal }) =>
        fetch(`http://127.0.0.1:${internal}/status`).then(
          (answer) => answer.json(),
          () => undefined,
        ),
      ),
    );
  await until(async () => (await statuses()).every((status) => status?.peers.length === 1));

  // The configuration of docs/failover.md in @ds/gateway, and a header that names the gateway.
  // Without an election no checks are needed, and a slow one would take a gateway out.
  const check = (port: number): string => (flags.length > 0 ? `check port ${port}` : '');
  const configuration = [
    ...['global', 'nbthread 1', 'maxconn 100'],
    ...['listen edge', 'mode http', `bind 127.0.0.1:${front}`, 'balance roundrobin'],
    ...['timeout connect 1s', 'timeout client 60s', 'timeout server 60s', 'timeout check 1s'],
    ...[
      'option httpchk GET /ready',
      'option forwardfor',
      'http-request del-header X-Forwarded-Host',
      'http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]',
      'option redispatch',
      'timeout tunnel 1h',
      'default-server inter 500ms fall 2 rise 1',
    ],
    'http-response set-header X-Gateway %s',
    ...addresses.map(
      ({ name, listen, internal }) => `server ${name} 127.0.0.1:${listen} ${check(internal)}`,
    ),
  ];
  start(HAPROXY, ['-db', '-f', write('haproxy.cfg', `${configuration.join('\n')}\n`)]);

  /** Returns the status and the gateway, as in `200 g1`. */
  const ask = async (key = 'ada'): Promise<string> => {
    try {
      const answer = await fetch(`http://127.0.0.1:${front}`, { headers: { 'x-api-key': key } });
      await answer.arrayBuffer();
      return `${answer.status} ${answer.headers.get('x-gateway')}`;
    } catch (error) {
      return String(error);
    }
  };
  return { backend, gateways, statuses, ask };
}

describe.skipIf(!existsSync(HAPROXY))('behind HAProxy', () => {
  beforeAll(() => {
    const gateway = here(`../../${PROGRAMS.gateway}`);
    return build(program({ gateway, election: here('election.ts') }, directory));
  });

  it('the passive gateway takes over when the active one is killed', async ({ annotate }) => {
    const member = `ws://127.0.0.1:${(await freePorts(1))[0]}`;
    const cluster = await openCluster({
      name: 'edge',
      bootstrap: true,
      directory: join(directory, 'cluster'),
      self: 'a',
      members: { a: member },
      key: `another ${SECRET}`,
      token: SECRET,
    });
    onTestFinished(() => cluster.close());
    const { gateways, statuses, ask } = await deploy(
      { limit: 1_000_000, per: 'second' },
      ['--options', join(directory, 'election.mjs')],
      { MEMBER: member, TOKEN: SECRET },
    );
    const answers: string[] = [];
    let isLoading = true;
    const load = Array.from({ length: 4 }, async () => {
      for (; isLoading; await sleep(20)) answers.push(await ask());
    });
    const isSteadyAt = (name: string): boolean =>
      answers.length >= 50 && answers.slice(-50).every((answer) => answer === `200 ${name}`);
    try {
      await until(() => NAMES.some(isSteadyAt));
      const active = NAMES.findIndex(isSteadyAt);
      const passive = NAMES[1 - active]!;
      const readiness = (await statuses()).map((status) => status!.isReady);
      expect(readiness).toEqual(NAMES.map((name) => name !== passive));

      answers.length = 0;
      const killedAt = performance.now();
      gateways[active]!.kill('SIGKILL');
      await until(() => answers.includes(`200 ${passive}`));
      await annotate(
        `moved in ${Math.round(performance.now() - killedAt)} ms; the lease is 5000 ms`,
      );
      await until(() => isSteadyAt(passive));
    } finally {
      isLoading = false;
      await Promise.all(load);
    }
  });

  it('two active gateways admit no more than their shared limit', async ({ annotate }) => {
    const { backend, ask } = await deploy({ limit: 100, per: 'month' });
    // An unknown key consumes nothing.
    for (const name of NAMES) await until(async () => (await ask('eve')) === `401 ${name}`);
    const answers: string[] = [];
    let slowestMs = 0;
    await Promise.all(
      Array.from({ length: 8 }, async () => {
        for (let i = 0; i < 50; i += 1) {
          const askedAt = performance.now();
          answers.push(await ask());
          slowestMs = Math.max(slowestMs, performance.now() - askedAt);
        }
      }),
    );
    expect(new Set(answers.join(' ').split(' '))).toEqual(new Set(['200', '429', ...NAMES]));
    // A stalled owner looks like a partition, in which each gateway may admit the limit.
    const buckets = slowestMs < OWNER_TIMEOUT_MS ? 1 : NAMES.length;
    expect(backend.requests).toBeLessThanOrEqual(100 * buckets);
    await annotate(`${backend.requests} of ${answers.length} requests admitted; the limit is 100`);
  });
});
