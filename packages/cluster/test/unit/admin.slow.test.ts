/** The entry point `@ds/cluster/admin`, on a member in memory and a server on loopback. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { sweepValidation } from '@ds/internal/sweep';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import * as admin from '../../src/admin.ts';
import { openMemoryCluster } from '../../src/memory.ts';
import { OPERATIONS } from '../../src/operator/admin/cluster-operations.ts';
import { statusPage } from '../../src/operator/admin/status-page.ts';
import { collect } from '../backup/contents.ts';

const token = 'the-token-of-the-administration-0123456789';
const group = await openMemoryCluster({ members: ['a'] });
afterAll(() => group.close());
const cluster = group.members.a!;
const backup = await collect(admin.backupStores(cluster));

async function serve(options: admin.AdminHandlerOptions) {
  const handler = admin.createAdminHandler(cluster, options);
  const server = createServer(handler).listen(0, '127.0.0.1');
  onTestFinished(() => {
    handler.close();
    server.close().closeAllConnections();
  });
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = (operation: string, secret: string, body = '{}'): Promise<Response> =>
    fetch(`${url}/admin/v1/${operation}`, {
      method: 'POST',
      body,
      headers: { authorization: `Bearer ${secret}` },
    });
  return { handler, url, post };
}

describe('the HTTP interface', () => {
  it('runs no operation without a token of the administration', async () => {
    const [on, off] = [await serve({ token: ['x'.repeat(32), token] }), await serve({})];
    for (const operation of [...Object.keys(OPERATIONS), 'backup', 'write-page', 'write-objects']) {
      expect((await on.post(operation, token.slice(1))).status).toBe(401);
      expect((await off.post(operation, '')).status).toBe(401);
    }
    expect(await (await on.post('list', token)).json()).toEqual({ result: [] });
  });

  it.each([
    ['list', '{'],
    ['list', '{"all":true}'],
    ['get', '{"store":"s","key":"not base64"}'],
    ['write-page?store=s', '\x05x'],
    ['write-objects?store=s', '\x01k\x02\x02{}\x00'],
    ['constructor', '{}'],
  ])('rejects %s with the body %s', async (operation, body) => {
    const { post } = await serve({ token });
    const answer = await (await post(operation, token, body)).json();
    expect(answer).toMatchObject({ error: { code: 'INVALID_ARGUMENT' } });
  });

  it('stops being ready when it closes, and stays alive', async () => {
    const { handler, url } = await serve({});
    const statuses = () =>
      Promise.all(['/live', '/ready'].map(async (path) => (await fetch(url + path)).status));
    await expect.poll(statuses, { timeout: 30_000 }).toEqual([200, 200]);
    expect(await (await fetch(url)).text()).toContain('healthy');
    handler.close();
    expect(await statuses()).toEqual([200, 503]);
  });

  it('records the time only of a backup of everything', async () => {
    const { post, url } = await serve({ token });
    await cluster.store('s', { topology: 'single' });
    onTestFinished(() => cluster.stores.drop('s'));
    const metrics = async () => (await fetch(`${url}/metrics`)).text();
    const partial = await (await post('backup', token, '{"stores":["s"]}')).arrayBuffer();
    expect((await admin.verifyBackup([new Uint8Array(partial)])).stores).toHaveLength(1);
    expect(await metrics()).toMatch(/^ds_backup_last_success_timestamp_seconds 0$/m);
    await (await post('backup', token)).arrayBuffer();
    expect(await metrics()).toMatch(/^ds_backup_last_success_timestamp_seconds [1-9]/m);
  });

  it('shows names and problems as text', () => {
    const name = '<img src=x>';
    const member = { name, address: name, zone: name, replicas: 0, setAside: [] };
    const flags = { isVoter: true, hostsStores: true, isDraining: false, isReachable: true };
    const report = { self: name, leader: name, members: [{ ...member, ...flags }], stores: [] };
    expect(statusPage(name, { ...report, problems: [name] })).not.toContain('<img');
  });
});

sweepValidation(admin, {
  backupStores: { args: () => [cluster, {}] },
  restoreStores: { args: () => [cluster, { read: () => backup }] },
  tokensOf: { args: () => [cluster] },
  verifyBackup: { args: () => [backup] },
  extractClusterState: { args: () => [backup] },
  createAdminHandler: {
    args: () => [cluster, { token }],
    close: (handler: admin.AdminHandler) => handler.close(),
  },
});
