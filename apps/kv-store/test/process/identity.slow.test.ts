/** Lost disks and wrong keys, with real processes. */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { KvClient } from '../../src/client/http-client.ts';
import { ask, askUntilServed } from '../http/ask.ts';
import { dskv, Program } from './programs.ts';
import { ThreeServers } from './three-servers.ts';

const headers = { Authorization: `Bearer ${ThreeServers.token}` };
let servers: ThreeServers;
beforeAll(async () => {
  servers = await ThreeServers.start();
}, 120_000);
afterAll(() => servers[Symbol.asyncDispose]());

describe('cluster identity', () => {
  it('a node that lost its disk never bootstraps a second cluster, whatever its flags', {
    timeout: 120_000,
  }, async () => {
    await using client = new KvClient({ token: ThreeServers.token, endpoints: servers.endpoints });
    await client.put('precious', 'yes');
    const lost = await servers.leader();
    await servers.kill(lost, 'SIGKILL');
    rmSync(servers.dataOf(lost), { recursive: true });
    // Its original command, for a single-node cluster.
    const first = servers.argsOf(lost).filter((arg, i, all) => {
      return arg !== '--peer' && all[i - 1] !== '--peer';
    });
    const refused = await new Program('server', first).ended;
    expect(refused).toMatchObject({ code: 2, error: expect.stringContaining('is empty') });
    const alone = new Program('server', [...servers.argsOf(lost), '--join']);
    await alone.says(`${lost} is ready`);
    const endpoint = servers.endpoints[servers.ids.indexOf(lost)]!;
    const known = `the cluster has recorded another disk for '${lost}'`;
    let status = await dskv(['--endpoints', endpoint, 'status']);
    while (!status.out.includes(known)) status = await dskv(['--endpoints', endpoint, 'status']);
    expect(status.out).toContain('not a member');
    expect(await ask(endpoint, 'GET', '/kv/precious', { headers })).toMatchObject({
      status: expect.toSatisfy((status: number) => status >= 500),
    });
    expect((await ask(endpoint, 'GET', '/health/ready')).status).toBe(503);
    // The procedure from docs/operations.md.
    const endpoints = ['--endpoints', servers.endpoints.join(',')];
    expect(await dskv([...endpoints, 'remove-node', lost])).toMatchObject({ code: 0 });
    expect(await dskv([...endpoints, 'add-node', lost])).toMatchObject({ code: 0 });
    expect((await askUntilServed(endpoint, 'GET', '/kv/precious', { headers })).text).toBe('yes');
    await alone.kill('SIGKILL');
  });

  it('a wrong key is reported in the log, in the status and to waiting clients', {
    timeout: 120_000,
  }, async () => {
    const [http, peerPort] = await reservePorts(2);
    const key = join(servers.directory, 'another-key');
    writeFileSync(key, 'a key of some other cluster');
    const peers = servers.peerArgs.slice(0, 6);
    const args = [
      '--id',
      'n8',
      '--data',
      join(servers.directory, 'n8'),
      '--key-file',
      key,
      '--join',
    ];
    const stranger = new Program('server', [
      ...[...args, ...peers],
      ...['--http', `127.0.0.1:${http}`, '--listen', `127.0.0.1:${peerPort}`],
    ]);
    await stranger.says('n8 is ready');
    const endpoint = `http://127.0.0.1:${http}`;
    const why = expect.stringContaining(
      `the two hold different keys; this node's key is in ${key}`,
    );
    let status = await dskv(['--endpoints', endpoint, 'status']);
    while (!status.out.includes('keys')) status = await dskv(['--endpoints', endpoint, 'status']);
    expect(status.out).toEqual(why);
    expect((await stranger.kill('SIGTERM')).error).toEqual(why);
  });
});
