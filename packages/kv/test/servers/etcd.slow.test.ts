import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore how tests choose ports is decided once, at the root
import { freePort } from '../../../../scripts/testing/free-port.ts';
// @boundaries-ignore the transport's tests own the test certificate
import { CERTIFICATE, CERTIFICATE_KEY } from '../../../transport-ws/test/support/certificate.ts';
import { kvConformance } from '../../src/conformance.ts';
import { connectEtcdKv, type EtcdKv, type EtcdKvOptions } from '../../src/etcd.ts';
import { textKv } from '../../src/index.ts';
import { describeWithEtcd, type EtcdCluster, startEtcd } from './etcd-cluster.ts';
import { code, watching } from './watching.ts';

const PATIENT = { timeout: 60_000, interval: 20 };

describeWithEtcd('a Kv on etcd', () => {
  const identity = { cert: CERTIFICATE, key: CERTIFICATE_KEY };
  let cluster: EtcdCluster;
  /** One member with TLS, on which the last test enables authentication. */
  let single: EtcdCluster;
  let prefixes = 0;
  const stores: EtcdKv[] = [];

  async function connect(options: Partial<EtcdKvOptions> = {}): Promise<EtcdKv> {
    prefixes += 1;
    const base = { endpoints: cluster.endpoints, prefix: `p${prefixes}/`, timeoutMs: 30_000 };
    const kv = await connectEtcdKv({ ...base, ...options });
    stores.push(kv);
    return kv;
  }

  /** The endpoints, starting at one member. */
  const from = (member: number): string[] =>
    [0, 1, 2].map((step) => cluster.endpoints[(member + step) % 3]!);

  function findLeader(): Promise<number> {
    type Status = { leader: string; header: { member_id: string } };
    return vi.waitFor(async () => {
      const all = await Promise.all(
        [0, 1, 2].map((member) => cluster.ask<Status>('maintenance/status', {}, { member })),
      );
      const member = all.findIndex(({ leader, header }) => leader === header.member_id);
      expect(all.map(({ leader }) => leader)).toEqual(all.map(() => all[member]?.header.member_id));
      return member;
    }, PATIENT);
  }

  beforeAll(async () => {
    cluster = await startEtcd(3);
    single = await startEtcd(1, identity);
    await findLeader();
  });
  afterEach(async () => {
    await Promise.all(stores.splice(0).map((kv) => kv.close()));
  });
  afterAll(async () => {
    await Promise.all([cluster?.stop(), single?.stop()]);
  });

  kvConformance({ describe, it }, 'of three members', {
    guarantees: {
      reads: ['linearizable'],
      acks: ['quorum'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      maxKeyBytes: 1_024,
      maxBatchBytes: 1_162_880,
      maxBatchWrites: 120,
    },
    async open() {
      const prefix = `c${String(prefixes).padStart(7, '0')}/`;
      const at = (member: number) => connect({ prefix, endpoints: from(member) });
      const kv = await at(0);
      const reopen = () => kv.close().then(() => at(2));
      return { kv, others: [await at(1)], reopen, close: () => kv.close() };
    },
  });

  it('rejects invalid options', async () => {
    const [endpoint] = cluster.endpoints;
    for (const options of [
      { endpoints: [] },
      { endpoints: [`${endpoint}/v3`] },
      { user: 'app' },
      { tls: { verify: false } as never },
    ]) {
      await expect(connect(options)).rejects.toThrow(TypeError);
    }
    for (const options of [{ prefix: '' }, { tls: {} }, { maxRequestBytes: 1_000 }]) {
      await expect(connect(options)).rejects.toThrow(RangeError);
    }
  });

  it('accepts the largest batch that it declares, and reports lower limits of the cluster', async () => {
    const kv = await connect();
    const { maxBatchBytes, maxBatchWrites, maxKeyBytes } = kv.guarantees;
    const puts = (count: number, value: string) =>
      Array.from({ length: count }, (_, at) => {
        const key = `${at}`.padStart(maxKeyBytes, '0');
        return { type: 'put', key, value, if: 'absent' } as const;
      });
    const guard = {
      key: 'g'.repeat(maxKeyBytes),
      version: await kv.put('g'.repeat(maxKeyBytes), ''),
    };
    const value = 'x'.repeat(Math.floor(maxBatchBytes / maxBatchWrites) - maxKeyBytes);
    await kv.batch(puts(maxBatchWrites, value), { fence: Array(8).fill(guard) });
    const bold = await connect({ maxTxnOps: 200 });
    await expect(bold.batch(puts(150, ''))).rejects.toMatchObject(code('KV_TOO_LARGE'));
    expect((await bold.range()).entries).toEqual([]);
  });

  it('returns a page of a range that is too large for one response', async () => {
    const kv = await connect({ endpoints: single.endpoints });
    const value = new Uint8Array(2 ** 20);
    for (let key = 10; key < 23; key += 1) await kv.put(`${key}`, value);
    const { entries, more } = await textKv(kv).range({ limit: 16, reverse: true });
    expect([entries.map(({ key }) => key), more]).toEqual([['22'], true]);
  });

  it('ignores foreign keys that equal the prefix or are too long', async () => {
    const kv = await connect({ endpoints: single.endpoints, prefix: 'folder/' });
    const keys = ['', 'x'.repeat(1_025), 'y'.repeat(2_000)].map((key) => btoa(`folder/${key}`));
    const putForeign = () => Promise.all(keys.map((key) => single.ask('kv/put', { key })));
    await putForeign();
    expect(await kv.range({ limit: 1 })).toEqual({ entries: [], more: false });
    expect(await kv.range({ lt: Uint8Array.of(0) })).toEqual({ entries: [], more: false });
    const next = watching(kv);
    expect(await next(1)).toEqual(['current']);
    await putForeign();
    await kv.put('a', '1');
    expect(await next(1)).toEqual(['a=1']);
  });

  it('joins a page from several requests, in both directions', async () => {
    const kv = textKv(await connect({ endpoints: single.endpoints }));
    const keys = Array.from({ length: 100 }, (_, at) => `${100 + at}`);
    await kv.batch(keys.map((key) => ({ type: 'put', key, value: '' })));
    const list = async (limit: number, reverse: boolean) => {
      const { entries, more } = await kv.range({ limit, reverse });
      return [entries.map(({ key }) => key), more];
    };
    expect(await list(100, false)).toEqual([keys, false]);
    expect(await list(99, true)).toEqual([keys.slice(1).reverse(), true]);
  });

  describe('with low limits', () => {
    let small: EtcdCluster;
    const flags = ['--max-request-bytes', '100000', '--max-txn-ops', '16'];
    beforeAll(async () => {
      small = await startEtcd(1, undefined, flags);
    });
    afterAll(() => small?.stop());

    it.each([150_000, 1_000_000])('reports a value of %i bytes as too large', async (bytes) => {
      const kv = await connect({ endpoints: small.endpoints });
      await expect(kv.put('a', new Uint8Array(bytes))).rejects.toMatchObject(code('KV_TOO_LARGE'));
    });

    it('reads and deletes when the quota is exceeded', async () => {
      const kv = await connect({ endpoints: small.endpoints });
      const version = await kv.put('a', '1');
      await kv.put('b', '2');
      await small.kill(0);
      flags.push('--quota-backend-bytes=1000');
      small.start(0);
      flags.pop();
      await connect({ endpoints: small.endpoints });
      await expect(kv.put('b', '3')).rejects.toMatchObject(code('KV_UNCERTAIN'));
      expect(await kv.get('a')).toMatchObject({ version });
      await kv.delete('b');
      expect((await kv.range()).entries).toMatchObject([{ version }]);
    });

    it('writes nothing to another cluster that has taken over the endpoint', async () => {
      const options = { endpoints: small.endpoints, prefix: 'moved/' };
      const kv = await connect(options);
      await small.kill(0);
      small.start(0, 'second');
      const successor = await connect(options);
      await expect(kv.put('a', '1')).rejects.toMatchObject(code('KV_REJECTED'));
      expect(await successor.get('a')).toBeUndefined();
    });
  });

  it('rejects another cluster and its versions', async () => {
    const [kv, other] = [await connect(), await connect({ endpoints: single.endpoints })];
    const { clusterId } = other.status();
    await expect(connect({ clusterId })).rejects.toMatchObject(code('KV_REJECTED'));
    const version = (await kv.put('a', '1')).replace(kv.status().clusterId, clusterId);
    await expect(kv.delete('a', { if: { version } })).rejects.toMatchObject(code('KV_CONFLICT'));
  });

  it('skips a closed endpoint, and gives up when there is no other', async () => {
    const closed = `http://127.0.0.1:${await freePort()}`;
    const kv = await connect({ endpoints: [closed, ...cluster.endpoints] });
    expect(kv.status().endpoint).not.toBe(closed);
    await expect(connect({ endpoints: [closed], timeoutMs: 50 })).rejects.toMatchObject(
      code('KV_UNAVAILABLE'),
    );
  });

  it('does not repeat a write whose response was lost', async () => {
    let lost = 0;
    const proxy = createServer((incoming, outgoing) => {
      const forward = request(
        `${single.endpoints[0]}${incoming.url}`,
        { method: 'POST' },
        (reply) => {
          if (incoming.url !== '/v3/kv/txn' || lost > 0) return void reply.pipe(outgoing);
          lost += 1;
          reply.resume();
          outgoing.destroy();
        },
      );
      incoming.pipe(forward);
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void proxy.close());
    await once(proxy, 'listening');
    const endpoints = [`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`];
    const kv = textKv(await connect({ endpoints }));
    await expect(kv.put('a', '1', { if: 'absent' })).rejects.toMatchObject(code('KV_UNCERTAIN'));
    expect(await kv.get('a')).toMatchObject({ value: '1' });
  });

  it('resets a watcher if a delete was compacted before it was seen', async () => {
    const kv = await connect({ endpoints: single.endpoints });
    await kv.put('b', '2');
    await kv.put('a', '1');
    const next = watching(kv);
    expect(await next(3)).toEqual(['a=1', 'b=2', 'current']);
    const revision = (await kv.batch([{ type: 'delete', key: 'a' }])).split('.')[1];
    await single.ask('kv/compaction', { revision, physical: true });
    expect(await next(3)).toEqual(['reset', 'b=2', 'current']);
  });

  it('keeps writes and watches when the leader is killed', async () => {
    const leader = await findLeader();
    const kv = await connect({ endpoints: from(leader) });
    const next = watching(kv);
    await next(1);
    const version = await kv.put('a', '1');
    expect(await next(1)).toEqual(['a=1']);
    await cluster.kill(leader);
    expect(await kv.get('a')).toMatchObject({ version });
    await kv.delete('a', { if: { version } });
    expect(await next(1)).toEqual(['-a']);
    expect(kv.status().endpoint).not.toBe(cluster.endpoints[leader]);
    cluster.start(leader);
  });

  it('moves reads and watches away from a member that has stopped answering', async () => {
    const follower = ((await findLeader()) + 1) % 3;
    const options = { prefix: 'frozen/', endpoints: from(follower), timeoutMs: 900 };
    const kv = await vi.waitFor(async () => {
      const connected = await connect(options);
      expect(connected.status().failovers).toBe(0);
      return connected;
    }, PATIENT);
    const writer = await connect({ prefix: 'frozen/', endpoints: from(follower + 1) });
    const next = watching(kv);
    await next(1);
    await writer.put('a', '1');
    expect(await next(1)).toEqual(['a=1']);
    await cluster.freeze(follower);
    onTestFinished(() => cluster.thaw(follower));
    await writer.put('b', '2');
    expect(await next(1)).toEqual(['b=2']);
  });

  it('callers with short deadlines leave a frozen member', async () => {
    const follower = ((await findLeader()) + 1) % 3;
    const kv = await vi.waitFor(async () => {
      const connected = await connect({ endpoints: from(follower), timeoutMs: 9_000 });
      expect(connected.status().failovers).toBe(0);
      return connected;
    }, PATIENT);
    await cluster.freeze(follower);
    onTestFinished(() => cluster.thaw(follower));

    await vi.waitFor(() => kv.get('a', { signal: AbortSignal.timeout(1_000) }), PATIENT);
    expect(kv.status().failovers).toBeGreaterThan(0);
  });

  it('an aborted close reports the write that a frozen member has not confirmed', async () => {
    const kv = await connectEtcdKv({
      endpoints: single.endpoints,
      prefix: 'kv/',
      timeoutMs: 3_600_000,
    });
    await single.freeze(0);
    onTestFinished(() => single.thaw(0));

    const calls = [kv.put('a', '1'), kv.close({ signal: AbortSignal.abort() })];
    const rejection = { reason: { code: 'KV_UNCERTAIN', unconfirmed: 1 } };
    expect(await Promise.allSettled(calls)).toMatchObject([rejection, rejection]);
  });

  it('verifies the certificate of the member, and presents its own', async () => {
    const endpoints = [single.secureEndpoint];
    await expect(connect({ endpoints, tls: identity })).rejects.toMatchObject(code('KV_REJECTED'));
    const kv = textKv(await connect({ endpoints, tls: { ...identity, ca: identity.cert } }));
    await kv.put('a', '1');
    expect(await kv.get('a')).toMatchObject({ value: '1' });
  });

  it('works as a user restricted to its prefix, and renews its token', async () => {
    const app = { endpoints: single.endpoints, prefix: 'app/', user: 'app', password: 'secret' };
    const kv = await connect(app);
    for (const name of ['root', 'app', 'viewer']) {
      await single.ask('auth/user/add', { name, password: 'secret' });
      await single.ask('auth/role/add', { name });
      await single.ask('auth/user/grant', { user: name, role: name });
    }
    const range = { key: btoa('app/'), range_end: btoa('app0') };
    await single.ask('auth/role/grant', { name: 'app', perm: { permType: 'READWRITE', ...range } });
    await single.ask('auth/role/grant', { name: 'viewer', perm: { permType: 'READ', ...range } });
    await single.ask('auth/enable', {});

    const version = await kv.put('a', '1');
    const next = watching(kv);
    expect(await next(2)).toEqual(['a=1', 'current']);
    const anonymous = { user: undefined, password: undefined };
    for (const wrong of [{ password: 'wrong' }, { prefix: 'other/' }, anonymous]) {
      await expect(connect({ ...app, ...wrong })).rejects.toMatchObject(code('KV_REJECTED'));
    }
    const viewer = await connect({ ...app, user: 'viewer' });
    await expect(viewer.put('a', '2')).rejects.toMatchObject(code('KV_REJECTED'));

    // Setting the password revokes the user's tokens.
    const root = { name: 'root', password: 'secret' };
    const { token } = await single.ask<{ token: string }>('auth/authenticate', root);
    await single.ask('auth/user/changepw', { name: 'app', password: 'secret' }, { token });
    await kv.put('b', '2');
    expect(await next(1)).toEqual(['b=2']);

    await single.kill(0);
    single.start(0);
    expect(await kv.get('a')).toMatchObject({ version });
    await kv.put('c', '3');
    expect(await next(1)).toEqual(['c=3']);
  });
});
