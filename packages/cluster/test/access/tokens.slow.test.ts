/** The life of named tokens, on real files and sockets. */
import { once } from 'node:events';
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { saga } from '@ds/saga';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  backupStores,
  createAdminHandler,
  extractClusterState,
  tokensOf,
} from '../../src/admin.ts';
import {
  collection,
  connectCluster,
  openCluster,
  openCollections,
  restoreCluster,
} from '../../src/index.ts';
import { backupKeyOf } from '../../src/operator/cli/backup-key.ts';
import { createProgram } from '../../src/operator/cli/program.ts';
import { openCache, openQueue, openSagas, openTopic } from '../../src/services.ts';
import { KEY, Members, PLAIN } from './members.ts';

vi.setConfig({ testTimeout: 120_000 });
const TEXT = { encoding: 'text' } as const;
const JSON_VALUES = { encoding: 'json' } as const;
const RAFT = { topology: 'raft' } as const;
const POLL = { timeout: 60_000 };
const DENIED = /permission denied: token 'app' may not/;

async function drain(changes: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of changes);
}

it('a token survives failover, and its revocation ends its calls, watches and connections', async () => {
  await using members = await Members.start('abc');
  const grants = ['create:store:o*', 'write:key:*', 'write:lock:l'];
  const token = await tokensOf(members.a).create('app', grants);
  const client = await members.connect(token);
  const orders = await client.store('orders', { ...RAFT, shards: 2, changes: true }, TEXT);
  const other = await client.store('other', { topology: 'leaderless' }, TEXT);
  await orders.put('k', '1');
  await client.lock('l', () => {});
  const leader = members.a.status().leader!;
  await members.running[leader]!.close();
  await orders.put('k', '2');
  await client.lock('l', () => {});
  await expect.poll(() => other.put('k', '2'), POLL).toBeDefined();

  const streams = [orders.watch(''), orders.changes(), client.watch('')];
  const ends = Promise.allSettled(streams.map(drain));
  const survivor = members.running[leader === 'a' ? 'b' : 'a']!;
  await tokensOf(survivor).revoke('app');
  const revoked = expect.stringMatching(/revoked/);
  const messagesOf = (results: PromiseSettledResult<unknown>[]) =>
    results.map((result) => Object(result).reason?.message);
  expect(messagesOf(await ends)).toEqual(streams.map(() => revoked));
  await expect
    .poll(() => client.get('k').catch(({ code }) => code), POLL)
    .toBe('CLUSTER_UNAUTHENTICATED');
  const calls = [
    orders.put('k', '3'),
    orders.get('k'),
    orders.transaction((tx) => tx.put('k', '3')),
    other.put('k', '3'),
    client.put('k', 1),
    client.kv.get('k'),
    client.lock('l', () => {}),
    client.store('orders'),
  ];
  expect(messagesOf(await Promise.allSettled(calls))).toEqual(calls.map(() => revoked));
  const refusal = { token: 'app', address: '127.0.0.1', action: 'connect with a revoked token' };
  await expect.poll(() => members.audit, POLL).toContainEqual(expect.objectContaining(refusal));
  // The member that missed the revocation learns it before it answers.
  await members.restart(leader);
  await members.running[leader]!.get('k');
  await expect(members.connect(token)).rejects.toThrow('authentication failed');
});

it('the members replace their key one by one, and a dropped plain token is reported as such', async () => {
  await using members = await Members.start('ab', { token: PLAIN });
  const client = await members.connect(PLAIN);
  const next = `next ${KEY}`;
  for (const key of [[KEY, next], [next, KEY], next]) {
    for (const name of 'ab') {
      await members.restart(name, { key });
      // It needs both members.
      await members.a.put('k', 1);
    }
  }
  await expect(client.get('k')).rejects.toMatchObject({ code: 'CLUSTER_UNAUTHENTICATED' });
  await members.restart('a', { key: next, token: PLAIN });
  await expect.poll(() => client.get('k'), POLL).toBe(1);
});

describe('on one member', () => {
  async function start(...grants: string[]) {
    const members = await Members.start('a');
    onTestFinished(() => members[Symbol.asyncDispose]());
    const tokens = tokensOf(members.a);
    const token = await tokens.create('app', grants);
    return { members, tokens, token, member: members.a, client: await members.connect(token) };
  }

  it('a backup carries the tokens, and no file holds one', async () => {
    const { members, member, token } = await start('write:key:k');
    const file = join(members.directory, 'backup');
    await writeFile(file, extractClusterState(backupStores(member)));
    const directory = join(members.directory, 'restored');
    await restoreCluster({ file, name: 'shop', directory });
    await members.restart('a', { directory });
    await (await members.connect(token)).put('k', 1);
    for (const name of readdirSync(members.directory, { recursive: true, encoding: 'utf8' })) {
      const path = join(members.directory, name);
      if (statSync(path).isFile())
        expect(readFileSync(path, 'latin1')).not.toContain(token.slice(-32));
    }
  });

  it.skipIf(process.platform === 'win32')(
    'data is private, unless its directory is shared',
    async () => {
      const { members, member } = await start();
      await (await member.store('s', RAFT)).put('k', 'v');
      const shared = (): string[] =>
        readdirSync(members.directory, { recursive: true, encoding: 'utf8' }).filter((name) => {
          const found = statSync(join(members.directory, name), { throwIfNoEntry: false });
          return found !== undefined && (found.mode & 0o077) !== 0 && !/lock/i.test(name);
        });
      expect(shared()).toEqual([]);
      chmodSync(join(members.directory, 'a/log'), 0o750);
      const umask = process.umask(0o027);
      onTestFinished(() => void process.umask(umask));
      await members.restart('a');
      await members.a.store('later', RAFT);
      expect(shared().join()).toContain('later');
    },
  );

  it('a change of grants reaches a connected client, and its open watch', async () => {
    const { member, client, tokens } = await start('read:store:s:a/');
    await member.store('s', RAFT);
    const store = await client.store('s', RAFT, TEXT);
    await expect(store.put('b/1', 'v')).rejects.toThrow(DENIED);
    await tokens.grant('app', ['write:store:s:b/']);
    // A denied call does not fail those that share its batch.
    const calls = [
      store.put('a/1', 'v'),
      store.put('b/1', 'v'),
      store.get('c/1'),
      store.get('a/1'),
    ];
    const statuses = (await Promise.allSettled(calls)).map(({ status }) => status);
    expect(statuses).toEqual(['rejected', 'fulfilled', 'rejected', 'fulfilled']);
    const watch = store.watch('b/')[Symbol.asyncIterator]();
    await watch.next();
    await tokens.ungrant('app', ['write:store:s:b/']);
    await expect(drain({ [Symbol.asyncIterator]: () => watch })).rejects.toThrow(DENIED);
  });

  it('a feed fails once the token may read nothing under its prefix', async () => {
    const { member, client, tokens } = await start('read:store:s:a/1');
    await tokens.grant('app', ['read:store:s:b/']);
    const own = await member.store('s', { ...RAFT, changes: true }, TEXT);
    const store = await client.store('s', undefined, TEXT);
    const follow = (prefix: string) =>
      store.changes({ prefix, from: 'now' })[Symbol.asyncIterator]();
    const [wider, ungranted] = [follow('a/'), follow('b/x')];
    await Promise.all([wider.next(), ungranted.next()]);
    await tokens.ungrant('app', ['read:store:s:b/']);
    for (const key of ['b/x', 'a/2', 'a/1']) await own.put(key, 'v');
    await expect(ungranted.next()).rejects.toThrow(DENIED);
    await expect(follow('b/x').next()).rejects.toThrow(DENIED);
    expect((await wider.next()).value).toMatchObject({ key: 'a/1' });
    await wider.return?.();
  });

  it('a reader does not see an expired record, although it may not delete its entries', async () => {
    const { member, client } = await start('read:store:s');
    const indexes = { email: { fields: 'email', unique: true } };
    const own = await member.store('s', { ...RAFT, shards: 2, indexes }, JSON_VALUES);
    const store = await client.store('s', undefined, JSON_VALUES);
    for (const value of [1, { email: 'a' }, { email: 'b' }]) {
      await own.put('k', value, { ttlMs: 20 });
      while (await store.get('k'));
    }
    expect(await store.range()).toMatchObject({ entries: [] });
  });

  it('a token with a prefix runs its transaction again when an index is replaced', async () => {
    const { member, client } = await start('write:store:s:a/');
    const by = (fields: string) => ({ indexes: { by: { fields, prefix: 'a/' } } });
    await member.store('s', { ...RAFT, ...by('x') });
    const store = await client.store('s', undefined, JSON_VALUES);
    await store.put('a/1', { y: 1 });
    const found = await store.transaction(
      async (tx) => {
        const rows = await tx.query('by');
        if (tx.attempt === 1) await member.stores.alter('s', by('y'));
        return rows;
      },
      { timeoutMs: 60_000 },
    );
    expect(found).toMatchObject([{ key: 'a/1' }]);
  });

  it('a grant that cannot be enforced is refused, when it is given and when it is used', async () => {
    const { member, client, tokens } = await start('write:store:chain:a/', 'write:store:s:a/');
    await member.store('chain', { topology: 'chain' });
    await member.store('s', { ...RAFT, indexes: { email: { fields: 'email', unique: true } } });
    for (const grant of [
      'read:store:chain:b/',
      'write:store:s:b/',
      'read:saga:x',
      'read:objects:x',
    ]) {
      await expect(tokens.grant('app', [grant])).rejects.toThrow('cannot be enforced');
    }
    await expect(client.store('chain')).rejects.toMatchObject({
      code: 'CLUSTER_PERMISSION_DENIED',
    });
    await expect((await client.store('s')).put('a/1', '1')).rejects.toThrow("index 'email'");
  });

  it('stops a worker that may only read its queue, although the queue is empty', async () => {
    const { member, client } = await start('read:queue:q');
    await openQueue(member, 'q');
    const errors: unknown[] = [];
    const queue = await openQueue(client, 'q');
    const worker = queue.work(() => {}, { onError: (error) => void errors.push(error) });
    await expect(worker.done).rejects.toThrow(DENIED);
    expect(errors).toHaveLength(1);
    expect((await queue.counts()).waiting).toBe(0);
  });

  it('queues, topics, sagas and contended locks work within their grants', async () => {
    const grants = [
      'write:queue:q',
      'read:topic:t',
      'write:saga:*',
      'write:lock:l',
      'create:store:s',
    ];
    const { members, member, client, tokens } = await start(...grants);
    const queue = await openQueue(client, 'q');
    await queue.add('job');
    expect(await new Promise((resolve) => queue.work(({ data }) => resolve(data)))).toBe('job');
    await expect(openQueue(client, 'other')).rejects.toThrow(DENIED);
    await (await openTopic(member, 't')).publish({ value: 'event' });
    const topic = await openTopic(client, 't');
    const consumed = new Promise((resolve) => topic.consume('g', resolve));
    expect(await consumed).toMatchObject([{ value: 'event' }]);
    const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });
    const sagas = await openSagas(client, [order]);
    await sagas.start(order, 'o1');
    expect(await sagas.result('o1')).toEqual({ ship: 'shipped' });
    const store = await client.store('s', RAFT);
    await store.transaction((transaction) => sagas.start(order, 'o2', undefined, { transaction }));
    await expect.poll(() => sagas.result('o2'), POLL).toEqual({ ship: 'shipped' });
    const second = await members.connect(await tokens.create('second', ['write:lock:l']));
    let holders = 0;
    const work = async (): Promise<number> => {
      holders += 1;
      await member.get('k');
      return holders--;
    };
    const turns = [client, second, member, client, client, second].map((it) => it.lock('l', work));
    expect(await Promise.all(turns)).toEqual(turns.map(() => 1));
    expect(members.audit.filter(({ event }) => event === 'refusal')).toHaveLength(1);
  });

  it('a worker with a key prefix completes its job in a transaction', async () => {
    const { member, client } = await start('write:store:s:a/', 'write:queue:q');
    const own = await member.store('s', { ...RAFT, shards: 2 }, TEXT);
    const store = await client.store('s', undefined, TEXT);
    const queue = await openQueue<string>(client, 'q');
    await store.transaction((transaction) => queue.add('job', { transaction }));
    queue.work((job, { complete }) =>
      store.transaction(async (transaction) => {
        await complete({ transaction });
        await transaction.put('a/done', job.data);
      }),
    );
    await expect.poll(() => own.get('a/done'), POLL).toMatchObject({ value: 'job' });
  });

  it('collections publish in a transaction by their prefixes, and a snapshot needs the store', async () => {
    const grants = ['write:store:s:users/', 'write:topic:t'];
    const { members, member, client, tokens } = await start(...grants);
    const definitions = {
      users: collection<{ email: string }>().index('byEmail', 'email', { unique: true }),
      orders: collection<{ user: string }>(),
    };
    await openCollections(member, 's', definitions, { shards: 2 });
    const shop = await openCollections(client, 's', definitions, { shards: 2 });
    const topic = await openTopic(client, 't');
    await shop.transaction(async (transaction) => {
      await transaction.users.put('ada', { email: 'a' });
      await topic.publish([{ key: 'ada', value: 1 }, { value: 2 }], { transaction });
    });
    await expect.poll(() => topic.offsets(), POLL).toMatchObject([{ last: 2 }]);
    expect(members.audit.filter(({ event }) => event === 'refusal')).toEqual([]);
    await expect(shop.orders.get('7')).rejects.toThrow(DENIED);
    await expect(shop.snapshot()).rejects.toThrow(DENIED);
    await tokens.grant('app', ['read:store:s']);
    await using snapshot = await shop.snapshot();
    expect(await snapshot.users.find('byEmail', 'a')).toMatchObject({ id: 'ada' });
  });

  it('a refused call to a cache is no outage, and is not repeated', async () => {
    const { member, client, tokens } = await start('read:cache:c');
    const patient = { timeoutMs: 60_000 };
    const own = await openCache(member, 'c', patient);
    await own.set('k', 'shared');
    const cache = await openCache(client, 'c', patient);
    for (const write of [() => cache.set('k', 'v'), () => cache.delete('k'), () => cache.clear()]) {
      await expect(write()).rejects.toMatchObject({ code: 'CLUSTER_PERMISSION_DENIED' });
    }
    expect(await cache.fetch('absent', () => 'alone')).toBe('alone');
    expect(cache.status().problem).toBeUndefined();
    expect(await cache.fetch('k', () => 'alone')).toBe('shared');

    // Each change that it learns of takes a poll, before which it would repeat the deletions.
    await tokens.grant('app', ['write:cache:c']);
    for (const value of ['first', 'second']) {
      await own.set('absent', value);
      await expect.poll(() => cache.fetch('absent', () => 'alone'), POLL).toBe(value);
    }
    expect(await own.fetch('k', () => 'lost')).toBe('shared');
  });

  it('a reader of a cache loads a value that lacks its tag alone', async () => {
    const { member, client } = await start('read:cache:c');
    const own = await openCache(member, 'c', { timeoutMs: 60_000 });
    await own.set('k', 'shared');
    const cache = await openCache(client, 'c', { timeoutMs: 60_000 });
    expect(await cache.fetch('k', () => 'alone', { tags: ['t'] })).toBe('alone');
    expect(await own.fetch('k', () => 'lost')).toBe('shared');
  });

  it('a cache reports a lost grant and a revoked token as such, not as an outage', async () => {
    const { client, tokens } = await start('write:cache:c');
    const cache = await openCache(client, 'c', { timeoutMs: 60_000 });
    const expectRefusal = async (code: string): Promise<void> => {
      await expect.poll(() => Object(cache.status().problem?.cause).code, POLL).toBe(code);
      expect(cache.status().problem?.message).not.toContain('did not answer');
      await expect(cache.set('k', 'v')).rejects.toMatchObject({ code });
      await expect(cache.delete('k')).rejects.toMatchObject({ code });
      await expect(cache.deleteTag('t')).rejects.toMatchObject({ code });
      expect(await cache.fetch('k', () => 'alone', { tags: [code] })).toBe('alone');
    };
    await tokens.ungrant('app', ['write:cache:c']);
    await expectRefusal('CLUSTER_PERMISSION_DENIED');
    await tokens.revoke('app');
    await expectRefusal('CLUSTER_UNAUTHENTICATED');
  });

  it('a cache reports a revoked token as soon as its client does', async () => {
    const { client, tokens } = await start('write:cache:c');
    const cache = await openCache(client, 'c', { timeoutMs: 60_000 });
    await tokens.revoke('app');
    const code = 'CLUSTER_UNAUTHENTICATED';
    const codeOfGet = () => client.get('k').catch((error) => error.code);
    await expect.poll(codeOfGet, { ...POLL, interval: 1 }).toBe(code);
    await expect(cache.delete('k')).rejects.toMatchObject({ code });
  });

  it('ds-cluster manages tokens, and the audit log names who did what', async () => {
    const { member, members } = await start();
    const adminToken = 't'.repeat(32);
    using handler = createAdminHandler(member, { token: adminToken });
    const server = createServer(handler).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    let output = '';
    vi.stubEnv('DS_CLUSTER_ADMIN_TOKEN', adminToken);
    vi.spyOn(process, 'once').mockReturnThis();
    vi.spyOn(process.stdout, 'write').mockImplementation((chunk, written) => {
      output += chunk;
      (written as unknown as (() => void) | undefined)?.();
      return true;
    });
    onTestFinished(() => {
      vi.restoreAllMocks();
      vi.unstubAllEnvs();
      server.close().closeAllConnections();
    });
    const run = async (command: string): Promise<string> => {
      output = '';
      const global = ['-y', '-e', `http://127.0.0.1:${port}`];
      await createProgram().parseAsync([...global, ...command.split(' ')], { from: 'user' });
      return output;
    };
    const { token } = JSON.parse(await run('--json tokens create billing create:store:s'));
    const client = await members.connect(token);
    await client.store('s', RAFT);
    await expect(client.get('k')).rejects.toThrow('permission denied');
    expect(await run('tokens grant billing read:key:k')).toContain('create:store:s read:key:k');
    await expect(run('tokens ungrant billing read:key:x')).rejects.toThrow('has no grant');
    await run('stores drop s');
    await run('tokens revoke billing');
    expect(await run('tokens')).toMatch(/billing .*revoked/);
    const log = await run('audit');
    expect(log).not.toContain(token.slice(-32));
    for (const line of [
      /change token=\(admin\) address=127.0.0.1 create token 'billing' \(\w+\) create:store:s/,
      /change token=billing address=127.0.0.1 request create {"store":"s"}/,
      /refusal token=billing address=127.0.0.1 read key .k./,
      /change token=\(admin\) address=127.0.0.1 request drop {"store":"s"}/,
      /change token=- address=- drop store 's'/,
      /revoke token 'billing'/,
    ]) {
      expect(log).toMatch(line);
    }

    // The answer comes although no byte of the body is sent.
    const headers = { authorization: `Bearer ${adminToken}`, 'content-length': 2 ** 30 };
    const large = request({
      host: '127.0.0.1',
      port,
      method: 'POST',
      path: '/admin/v1/put',
      headers,
    });
    large.flushHeaders();
    expect(await text((await once(large, 'response'))[0])).toContain('must have at most');
    large.destroy();
  });
});

it('no error quotes a secret', async () => {
  const secret = 'c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0';
  const short = secret.slice(0, 12);
  vi.stubEnv('DS_CLUSTER_ADMIN_TOKEN', secret);
  vi.spyOn(process, 'once').mockReturnThis();
  onTestFinished(() => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
  });
  const closed = createServer((_, response) => response.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void closed.close());
  await once(closed, 'listening');
  const host = `127.0.0.1:${(closed.address() as AddressInfo).port}`;
  const run = (...given: string[]) =>
    createProgram().parseAsync(['-e', `http://${host}`, ...given, 'status'], { from: 'user' });
  const member = { name: 'n', directory: 'unused', members: { a: `ws://${host}` }, key: KEY };
  const failures = await Promise.allSettled([
    run('-e', `http://admin:${secret}@${host}`),
    run('-e', `admin:${secret}@${host}`),
    run('--token-file', secret),
    run('--token-file', `${short}/${secret}`),
    run(`--token=${secret}`),
    Promise.resolve({ keyFile: secret }).then(backupKeyOf),
    openCluster({ ...member, key: short }),
    openCluster({ ...member, key: [KEY, short] }),
    openCluster({ ...member, token: short }),
    openCluster({ ...member, token: [secret, short] }),
    openCluster({ ...member, members: { a: `http://admin:${secret}@${host}` } }),
    connectCluster({ members: member.members, token: short }),
  ]);
  for (const failure of failures) {
    expect(failure.status).toBe('rejected');
    expect(Object(failure).reason.message + Object(failure).reason.cause).not.toContain(short);
  }
});
