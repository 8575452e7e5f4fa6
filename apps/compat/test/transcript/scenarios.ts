/** The steps of the transcripts. Steps may be added; a recorded step must stay as it is. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, vi } from 'vitest';
import { clusterRunbooks, gatewaySettings } from './manual.ts';
import type { Service } from './programs.ts';
import type { Transcript } from './transcript.ts';

const ANY_PORT = '127.0.0.1:0';
const SECRET = 'a-secret-of-more-than-sixteen-bytes';
const PATIENT = { timeout: 60_000 };

export const SCENARIOS: Readonly<Record<string, (t: Transcript) => Promise<void>>> = {
  http,
  dskv,
  'dskv-server': server,
  gateway,
  'gateway-settings': gatewaySettings,
  'ds-cluster': clusterRunbooks,
  'ds-cache': cache,
  'ds-journal': journal,
  'ds-saga': saga,
};

async function startNode(t: Transcript, flags: string): Promise<Service> {
  const node = await t.programs.start(`dskv-server ${flags}`);
  t.variables.URL = node.url;
  await vi.waitFor(
    async () => expect((await fetch(`${node.url}/health/ready`)).ok).toBe(true),
    PATIENT,
  );
  return node;
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function http(t: Transcript): Promise<void> {
  const node = await startNode(t, `--id n1 --data http --http ${ANY_PORT}`);
  await t.request('GET /kv/a');
  await t.request('PUT /kv/a', { body: '1' });
  t.variables.ETAG = (await t.request('PUT /kv/a', { body: '2' })).etag;
  await t.request('GET /kv/a');
  await t.request('HEAD /kv/a');
  await t.request('GET /kv/a?consistency=stale');
  await t.request('GET /kv/a', { headers: { 'If-None-Match': '$ETAG' } });
  await t.request('PUT /kv/a', { headers: { 'If-Match': '$ETAG' }, body: '3' });
  await t.request('PUT /kv/a', { headers: { 'If-Match': '$ETAG' }, body: '4' });
  await t.request('PUT /kv/a', { headers: { 'If-None-Match': '*' }, body: '5' });
  await t.request('PUT /kv/b', { headers: { 'If-Match': '*' }, body: '6' });
  await t.request('PUT /kv/large', { body: 'x'.repeat(2 ** 21) });
  await t.request('DELETE /kv/a');
  await t.request('DELETE /kv/a');

  const headers = { 'Content-Type': 'application/json' };
  const batch = (...operations: object[]): string => JSON.stringify({ operations });
  const body = batch(
    { op: 'put', key: 'p/1', value: 'one', ifExists: false },
    { op: 'put', keyBase64: 'cC8y', valueBase64: '/w==' },
    { op: 'delete', key: 'a' },
    { op: 'check', key: 'b', ifExists: false },
  );
  await t.request('POST /kv', { headers, body });
  await t.request('POST /kv', {
    headers,
    body: batch({ op: 'check', key: 'p/1', ifVersion: 999 }),
  });
  await t.request('POST /kv', { body });
  await t.request('GET /kv?prefix=p/&limit=1');
  await t.request('GET /kv?prefix=p/&after=p/1&consistency=stale');
  await t.request('GET /kv?limit=0');

  t.variables.SESSION = String((await t.request('POST /sessions')).json.session);
  const tag = { 'DS-Session': '$SESSION', 'DS-Sequence': '1', 'DS-Acknowledged': '0' };
  await t.request('PUT /kv/once', { headers: tag, body: 'first' });
  await t.request('PUT /kv/once', { headers: tag, body: 'first' });
  await t.request('PUT /kv/once', { headers: { ...tag, 'DS-Session': '999999' }, body: 'other' });

  t.variables.LEASE = String((await t.request('POST /leases?ttl=600000')).json.lease);
  await t.request('PUT /kv/leased', { headers: { 'DS-Lease': '$LEASE' }, body: 'x' });
  for (const line of [
    'PUT /leases/$LEASE',
    'DELETE /leases/$LEASE',
    'GET /kv/leased',
    'PUT /leases/$LEASE',
    'POST /leases',
    'GET /members',
    'PUT /members/n1?as=voter',
    'PUT /members/n2?as=nothing',
    'DELETE /members/n1',
    'POST /leader?to=n1',
    'GET /watch?prefix=p/',
    'GET /backup',
    'GET /health/live',
    'GET /health/ready',
    'GET /metrics',
    'GET /no-such-route',
    'PATCH /kv/a',
    'PATCH /kv',
  ]) {
    await t.request(line);
  }
  await t.request('GET /status', { shape: true });
  const metrics = await (await fetch(`${node.url}/metrics`)).text();
  const types = [...metrics.matchAll(/^# TYPE (?!process_|nodejs_)(\S+) (\S+)$/gm)];
  t.note('metrics', Object.fromEntries(types.map(([, name, type]) => [name, type])));
  await node.stop();
  await t.command('raft inspect http/raft --entries');
  await t.command('storage-lsm inspect http/store --entries');
}

async function dskv(t: Transcript): Promise<void> {
  t.write('tokens', `admin ${SECRET}\n`);
  t.write('cities.txt', '1\tOslo\n2\tLima\n');
  t.write('ca.pem', '');
  const node = await startNode(t, `--id n1 --data dskv --http ${ANY_PORT} --token-file tokens`);
  await t.request('GET /kv/a');
  await t.request('GET /kv/a', { headers: { Authorization: `Bearer ${SECRET}` } });
  const env = { DSKV_ENDPOINTS: node.url, DSKV_TOKEN: SECRET };
  const run: Transcript['command'] = (line, options) =>
    t.command(`dskv ${line}`, { env, ...options });
  t.variables.VERSION = (await run('put a 1 --if-absent')).trim();
  await run('put a - --if-version $VERSION', { input: 'piped' });
  await run('put b 1 --if-exists');
  await run(`--endpoints $URL --token ${SECRET} --timeout 60000 get a --stale`, {
    env: {},
    stdout: 'text',
  });
  await run('-e $URL get a', { env: {} });
  await run('--ca ca.pem get a --json', { stdout: 'json' });
  await run('get b');
  await run('get');
  await run(
    'import cities.txt --format tsv --columns id,name --key id --value name --prefix c/ --concurrency 2 --restart',
  );
  await run('import cities.txt -f tsv --columns id,name -k name -v id -p d/ -c 2');
  await run('scan --prefix c/ --after c/1 --limit 5 --stale --json', { stdout: 'json' });
  await run('scan -p d/ -a d/A -n 1 --keys-only', { stdout: 'text' });
  await run('backup all.backup');
  await run('delete a --if-absent --if-version 1');
  await run('delete a --if-exists');
  await run('restore all.backup');
  await run('restore all.backup --replace');
  await run('scan', { stdout: 'text' });
  await run('status --json', { stdout: 'shape' });
  await run('transfer n1');
  await run('add-node n1');
  await run('add-node n1 --learner');
  await run('remove-node n2');
  await node.stop();
  t.variables.DEAD = await listen(({ socket }) => socket.destroy());
  await run('-e $DEAD --timeout 50 status');
}

async function server(t: Transcript): Promise<void> {
  // With --help the flags are parsed, and then nothing is started.
  await t.command(
    'dskv-server --id x --data x --http x --listen x --address x --peer x --key-file x --binary x ' +
      '--token-file x --cert x --cert-key x --ca x --cluster x --election-timeout x --join --bootstrap ' +
      '--force-new-cluster --lease-reads --snapshot-entries x --quota x --engine x --log x --config x ' +
      '--supervised --help',
  );
  await t.command('dskv-server -h');
  await t.command('dskv-server --no-such-flag --help');
  t.write('key', SECRET);
  t.write('tokens', `admin ${SECRET}\n`);
  t.write('node.json', {
    id: 'n1',
    data: 'server',
    http: ANY_PORT,
    listen: ANY_PORT,
    binary: ANY_PORT,
    peers: {},
    keyFile: 'key',
    tokenFile: 'tokens',
    cluster: 'compat',
    join: false,
    leaseReads: true,
    electionTimeoutMs: 100,
    snapshotEntries: 1000,
    quotaMb: 10,
    engine: 'btree',
    log: 'json',
  });
  const node = await startNode(t, '--config node.json --bootstrap');
  t.variables.TAKEN = new URL(node.url).host;
  await t.command('dskv-server --id n2 --data other --http $TAKEN');
  await t.command('dskv-server --config node.json');
  t.note('SIGTERM', { exitCode: await node.stop() });
  await t.command('dskv-server --config node.json --id n2');
  await t.command('dskv-server --config node.json --force-new-cluster');
  await t.command('storage-btree inspect server/store --entries');
}

async function gateway(t: Transcript): Promise<void> {
  const shop = await listen((_, response) => {
    response.writeHead(200, { 'Content-Type': 'application/octet-stream' }).end('from the shop');
  });
  t.write('key', SECRET);
  t.write('services.json', { shop: [shop] });
  t.write('settings.json', {
    gateways: { g1: { listen: ANY_PORT, internal: ANY_PORT } },
    plans: { basic: { limit: 100, per: 'second', burst: 100, priority: 'normal' } },
    callers: { app: { plan: 'basic', keyHash: createHash('sha256').update(SECRET).digest('hex') } },
    routes: { '/': { service: 'shop', cacheMs: 1000, maxConcurrent: 10, timeoutMs: 60_000 } },
  });
  const line =
    'gateway g1 --settings settings.json --services services.json --key-file key --notice 0';
  const running = await t.programs.start(line);
  t.variables.URL = running.url;
  await t.request('GET /items');
  const answer = await fetch(`${running.url}/items`, { headers: { 'X-Api-Key': SECRET } });
  t.note('GET /items with a key', { status: answer.status, body: await answer.text() });
  t.note(line, { exitCode: await running.stop() });
  await t.command('gateway g1');
}

async function cache(t: Transcript): Promise<void> {
  await t.command('ds-cache simulate - --capacity 4 --svg rates.svg', { input: 'a\nb\na\n' });
  t.note('rates.svg', { exists: existsSync(join(t.programs.directory, 'rates.svg')) });
  await t.command('ds-cache simulate -');
}

async function journal(t: Transcript): Promise<void> {
  const record = (version: number): string =>
    `${JSON.stringify({ stream: 'order/1', version, type: 'added', data: { n: version } })}\n`;
  await t.command('ds-journal import journal', { input: record(1) + record(2) + record(3) });
  await t.command('ds-journal streams journal');
  await t.command('ds-journal read journal --stream order/1 --after 1 --limit 1', {
    stdout: 'json',
  });
  await t.command('ds-journal export journal --category order --since 2000-01-01', {
    stdout: 'json',
  });
  await t.command('ds-journal read journal --reverse --limit 1', { stdout: 'json' });
  await t.command('ds-journal follow journal --limit 1', { stdout: 'json' });
  await t.command('ds-journal --node x --key x --help');
  await t.command('ds-journal --no-such-flag --help');
}

async function saga(t: Transcript): Promise<void> {
  t.variables.URL = await listen(async (request, response) => {
    const { method, headers } = request;
    const call = (await json(request)) as { do: string };
    t.note(`request of ${call.do}`, { method, authorization: headers.authorization, call });
    response.end('{"result":[]}');
  });
  const env = { DS_SAGA_URL: t.variables.URL, DS_SAGA_TOKEN: SECRET };
  await t.command('ds-saga list ready --at $URL --json', { env, stdout: 'json' });
  for (const line of [
    'show s --json',
    'history s',
    'retry s',
    'skip s pay 1',
    'compensate s why',
    'give-up s why',
    'cancel s why',
    'signal s paid true',
  ]) {
    await t.command(`ds-saga ${line} --at $URL`, { env });
  }
}
