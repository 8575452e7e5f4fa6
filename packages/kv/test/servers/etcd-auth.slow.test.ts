/** The etcd store with client certificates, JWT tokens that go stale, and a bad endpoint. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the transport's tests own the test certificate
import { CERTIFICATE, CERTIFICATE_KEY } from '../../../transport-ws/test/support/certificate.ts';
import { kvConformance } from '../../src/conformance.ts';
import { connectEtcdKv, type EtcdKv, type EtcdKvOptions } from '../../src/etcd.ts';
import { textKv } from '../../src/index.ts';
import { describeWithEtcd, type EtcdCluster, startEtcd } from './etcd-cluster.ts';
import { code, watching } from './watching.ts';

const PATIENT = { timeout: 60_000, interval: 20 };
/** The common name of the certificate. */
const CERTIFIED_USER = 'ds test';

describeWithEtcd('a Kv on etcd with its default tokens', () => {
  it('logs in again after a restore, whose log is shorter than that of its token', async () => {
    const etcd = await startEtcd(1);
    onTestFinished(() => etcd.stop());
    async function setUp(writes: number): Promise<void> {
      await vi.waitFor(() => etcd.ask('kv/range', { key: btoa('a') }), PATIENT);
      const put = () => etcd.ask('kv/put', { key: btoa('a') });
      await Promise.all(Array.from({ length: writes }, put));
      await etcd.ask('auth/role/add', { name: 'root' });
      await etcd.ask('auth/user/add', { name: 'root', password: 'secret' });
      await etcd.ask('auth/user/grant', { user: 'root', role: 'root' });
      await etcd.ask('auth/enable', {});
    }
    await setUp(100);
    const login = { user: 'root', password: 'secret', timeoutMs: 2_000 };
    await using kv = await connectEtcdKv({ endpoints: etcd.endpoints, prefix: 'app/', ...login });
    await kv.put('a', '1');

    await etcd.kill(0);
    etcd.wipe(0);
    etcd.start(0);
    await setUp(0);
    await vi.waitFor(async () => expect(await kv.get('a')).toBeUndefined(), PATIENT);
  });
});

describeWithEtcd('a Kv on etcd with authentication', () => {
  const identity = { cert: CERTIFICATE, key: CERTIFICATE_KEY };
  const tls = { ...identity, ca: CERTIFICATE };
  const login = { user: 'app', password: 'secret' };
  const stores: EtcdKv[] = [];
  let folder: string;
  let etcd: EtcdCluster;
  let prefixes = 0;

  const newPrefix = (): string => `app/${String((prefixes += 1)).padStart(4, '0')}/`;

  async function connect(options: Partial<EtcdKvOptions>): Promise<EtcdKv> {
    const endpoints = options.tls ? [etcd.secureEndpoint] : etcd.endpoints;
    const base = { endpoints, prefix: newPrefix(), timeoutMs: 30_000 };
    const kv = await connectEtcdKv({ ...base, ...options });
    stores.push(kv);
    return kv;
  }

  async function tokenOf(name: string): Promise<string> {
    const body = { name, password: 'secret' };
    return (await etcd.ask<{ token: string }>('auth/authenticate', body)).token;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'kv-jwt-'));
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    writeFileSync(join(folder, 'public'), publicKey.export({ type: 'spki', format: 'pem' }));
    writeFileSync(join(folder, 'private'), privateKey.export({ type: 'sec1', format: 'pem' }));
    const jwt = `jwt,pub-key=${folder}/public,priv-key=${folder}/private,sign-method=ES256,ttl=3s`;
    etcd = await startEtcd(1, identity, ['--auth-token', jwt]);
    await vi.waitFor(() => etcd.ask('kv/range', { key: btoa('a') }), PATIENT);
    const perm = { permType: 'READWRITE', key: btoa('app/'), range_end: btoa('app0') };
    for (const name of ['root', 'app', CERTIFIED_USER]) {
      await etcd.ask('auth/user/add', { name, password: 'secret' });
      await etcd.ask('auth/role/add', { name });
      await etcd.ask('auth/user/grant', { user: name, role: name });
      await etcd.ask('auth/role/grant', { name, perm });
    }
    await etcd.ask('auth/enable', {});
  });
  afterAll(async () => {
    await Promise.all(stores.map((kv) => kv.close()));
    await etcd?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  kvConformance({ describe, it }, 'over gRPC, as the user that the certificate names', {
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
      const prefix = newPrefix();
      const again = () => connect({ tls, prefix });
      const kv = await again();
      const reopen = () => kv.close().then(again);
      return { kv, others: [await again()], reopen, close: () => kv.close() };
    },
  });

  it('with a certificate, still reports a wrong password and a missing permission', async () => {
    for (const wrong of [{ ...login, password: 'wrong' }, { prefix: 'other/' }]) {
      await expect(connect({ tls, ...wrong })).rejects.toMatchObject(code('KV_REJECTED'));
    }
  });

  describe.each([
    ['a password', login],
    ['a certificate and a password', { ...login, tls }],
  ])('with %s', (_, options) => {
    it('calls and watches outlast changes of roles', async () => {
      const kv = await connect(options);
      const next = watching(kv);
      await next(1);
      let isChanging = true;
      const changes = async (): Promise<void> => {
        for (let role = 0; role < 40; role += 1) {
          // The short-lived token may expire between the two requests.
          await vi.waitFor(async () => {
            const token = await tokenOf('root');
            await etcd.ask('auth/role/add', { name: `role-${prefixes}-${role}` }, { token });
          }, PATIENT);
        }
      };
      const changing = changes().finally(() => {
        isChanging = false;
      });
      for (let count = 0; isChanging; count += 1) {
        await kv.put('a', `${count}`);
        expect(await next(1)).toEqual([`a=${count}`]);
        expect(await textKv(kv).get('a')).toMatchObject({ value: `${count}` });
      }
      await changing;
    });

    it('calls and watches outlast an expired token and a restart', async () => {
      const kv = await connect(options);
      const next = watching(kv);
      await next(1);
      const token = await tokenOf('app');
      const read = () => etcd.ask('kv/range', { key: btoa('app/a') }, { token });
      await vi.waitFor(() => expect(read()).rejects.toThrow(), PATIENT);
      await kv.put('a', '1');
      expect(await next(1)).toEqual(['a=1']);
      await etcd.kill(0);
      etcd.start(0);
      await kv.get('a');
      await kv.put('b', '2');
      expect(await next(1)).toEqual(['b=2']);
    });
  });

  it('a cancelled call causes no login', async () => {
    const countLogins = async (): Promise<number> => {
      const metrics = await (await fetch(`${etcd.endpoints[0]}/metrics`)).text();
      return Number(/started_total\{grpc_method="Authenticate".*\} (\d+)/.exec(metrics)![1]);
    };
    const kv = await connect(login);
    // The stores of earlier tests may still renew their tokens.
    await Promise.all(stores.splice(0, stores.length - 1).map((other) => other.close()));
    const [before, startedAtMs] = [await countLogins(), performance.now()];
    for (let call = 0; call < 20; call += 1) {
      const request = new AbortController();
      const read = kv.get('a', { signal: request.signal });
      await nextTurn();
      request.abort();
      await Promise.allSettled([read]);
      await kv.get('a');
    }
    // A token of this server lasts at least two seconds.
    const expiries = Math.ceil((performance.now() - startedAtMs) / 2_000);
    expect((await countLogins()) - before).toBeLessThanOrEqual(expiries);
  });

  // Retried, because a machine that stalls a probe for its whole timeout rightly causes a reset.
  it('a quiet watch outlasts expired tokens and compactions', { retry: 2 }, async () => {
    const kv = await connect({ ...login, timeoutMs: 3_000 });
    const next = watching(kv);
    await next(1);
    // The stream must be open before the first compaction.
    await kv.put('a', '0');
    expect(await next(1)).toEqual(['a=0']);
    const change = next(1);
    // Three lifetimes of a token include a probe with an expired one.
    for (let round = 0; round < 3; round += 1) {
      const token = await vi.waitFor(async () => {
        const token = await tokenOf('root');
        const put = () =>
          etcd.ask<{ header: { revision: string } }>('kv/put', { key: btoa('other') }, { token });
        await put();
        await etcd.ask('kv/compaction', { revision: (await put()).header.revision }, { token });
        return token;
      }, PATIENT);
      const read = () => etcd.ask('kv/range', { key: btoa('other') }, { token });
      await vi.waitFor(() => expect(read()).rejects.toThrow(), PATIENT);
    }
    await kv.put('a', '1');
    expect(await change).toEqual(['a=1']);
  });

  it('passes over an untrusted endpoint, also while the healthy one restarts', async () => {
    const untrusted = createServer(identity).listen(0, '127.0.0.1');
    onTestFinished(() => void untrusted.close());
    await once(untrusted, 'listening');
    const bad = `https://127.0.0.1:${(untrusted.address() as AddressInfo).port}`;
    const kv = await connect({ ...login, endpoints: [bad, ...etcd.endpoints] });
    const next = watching(kv);
    await next(1);
    const change = next(1);
    await etcd.kill(0);
    const { failovers } = kv.status();
    await vi.waitUntil(() => kv.status().failovers > failovers + 3, PATIENT);
    etcd.start(0);
    await kv.get('a');
    await kv.put('a', '1');
    expect(await change).toEqual(['a=1']);
    await expect(connect({ ...login, endpoints: [bad] })).rejects.toMatchObject(
      code('KV_REJECTED'),
    );
  });
});
