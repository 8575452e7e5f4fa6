/** The HTTP interface's contract, run against each storage engine. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EngineOptions } from '../../src/node/open-engine.ts';
import { Cluster } from '../cluster.ts';
import { type Answer, ask } from './ask.ts';

export function interfaceSuite(store: EngineOptions): void {
  let cluster: Cluster;
  let leader: string;
  let follower: string;
  beforeAll(async () => {
    cluster = await Cluster.open({ store });
    leader = (await cluster.leader()).http.url;
    follower = (await cluster.follower()).http.url;
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  const etagOf = (answer: Answer): string => answer.headers.etag!;

  describe('keys and values', () => {
    it('a write through any node is readable from every node', async () => {
      const written = await ask(follower, 'PUT', '/kv/greeting', { body: 'hello' });
      expect([written.status, written.text]).toEqual([201, '']);
      for (const url of cluster.urls) {
        const read = await ask(url, 'GET', '/kv/greeting');
        expect([read.status, read.text, etagOf(read)]).toEqual([200, 'hello', etagOf(written)]);
        expect(read.headers['content-type']).toBe('application/octet-stream');
      }
    });

    it('may contain any bytes', async () => {
      const every = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
      const path = `/kv/${every.toString('hex').replaceAll(/../g, '%$&')}`;
      expect((await ask(leader, 'PUT', path, { body: every })).status).toBe(201);
      expect((await ask(follower, 'GET', path)).body.equals(every)).toBe(true);
      for (const key of ['a/b', '..', '+', ' ']) {
        const escaped = key === '..' ? '%2E%2E' : encodeURIComponent(key);
        await ask(leader, 'PUT', `/kv/${escaped}`, { body: key });
        expect((await ask(follower, 'GET', `/kv/${escaped}`)).text).toBe(key);
      }
      await ask(leader, 'PUT', '/kv/empty', { body: '' });
      expect(await ask(leader, 'GET', '/kv/empty')).toMatchObject({ status: 200, text: '' });
    });

    it('a deleted key is not found, and a delete reports whether the key existed', async () => {
      await ask(leader, 'PUT', '/kv/short-lived', { body: 'x' });
      const first = await ask(follower, 'DELETE', '/kv/short-lived');
      expect([first.status, first.headers['ds-deleted']]).toEqual([204, 'true']);
      const second = await ask(follower, 'DELETE', '/kv/short-lived');
      expect([second.status, second.headers['ds-deleted']]).toEqual([204, 'false']);
      const read = await ask(leader, 'GET', '/kv/short-lived');
      expect([read.status, read.json().code]).toEqual([404, 'KV_NOT_FOUND']);
      expect(read.headers['content-type']).toBe('application/problem+json');
    });

    it('HEAD and If-None-Match omit the value', async () => {
      const written = await ask(leader, 'PUT', '/kv/cached', { body: 'value' });
      const head = await ask(leader, 'HEAD', '/kv/cached');
      expect([head.status, head.headers['content-length'], head.text]).toEqual([200, '5', '']);
      const headers = { 'If-None-Match': etagOf(written) };
      expect((await ask(leader, 'GET', '/kv/cached', { headers })).status).toBe(304);
      expect(
        (await ask(leader, 'GET', '/kv/cached', { headers: { 'If-None-Match': '"1"' } })).status,
      ).toBe(200);
    });

    it('a put answers 201 when it creates, and 204 when there was a value', async () => {
      const put = async () => (await ask(follower, 'PUT', '/kv/twice', { body: 'x' })).status;
      expect([await put(), await put()]).toEqual([201, 204]);
      await ask(leader, 'DELETE', '/kv/twice');
      expect(await put()).toBe(201);
    });

    it('an oversized body gets a response before the client has finished sending', async () => {
      const body = Buffer.alloc(8 * 1024 * 1024);
      for (const headers of [{}, { Expect: '100-continue' }, { 'Transfer-Encoding': 'chunked' }]) {
        const answer = await ask(leader, 'PUT', '/kv/large', { body, headers });
        expect([answer.status, answer.json().code]).toEqual([413, 'KV_TOO_LARGE']);
      }
    });
  });

  describe('conditions', () => {
    it('a write with a stale version changes nothing and reports the current one', async () => {
      const first = await ask(leader, 'PUT', '/kv/counter', { body: '1' });
      const headers = { 'If-Match': etagOf(first) };
      const second = await ask(follower, 'PUT', '/kv/counter', { body: '2', headers });
      expect(second.status).toBe(204);
      const third = await ask(follower, 'PUT', '/kv/counter', { body: '3', headers });
      expect(third.status).toBe(412);
      expect(third.json()).toMatchObject({
        code: 'KV_CONFLICT',
        currentVersion: Number(etagOf(second).slice(1, -1)),
      });
      expect((await ask(leader, 'GET', '/kv/counter')).text).toBe('2');
    });

    it('If-None-Match: * creates once, If-Match: * needs a key', async () => {
      const create = { 'If-None-Match': '*' };
      const created = await ask(leader, 'PUT', '/kv/lock', { body: 'a', headers: create });
      expect(created.status).toBe(201);
      expect((await ask(leader, 'PUT', '/kv/lock', { body: 'b', headers: create })).status).toBe(
        412,
      );
      const exists = { 'If-Match': '*' };
      expect((await ask(leader, 'DELETE', '/kv/lock', { headers: exists })).status).toBe(204);
      const missing = await ask(leader, 'PUT', '/kv/lock', { body: 'b', headers: exists });
      expect([missing.status, missing.json().currentVersion]).toEqual([412, 0]);
    });
  });

  describe('conditions of writes', () => {
    it.each([
      [{ 'If-Match': '"1", , OURS' }, 204],
      [{ 'If-Match': '"1", "a,b"' }, 412],
      [{ 'If-Match': 'W/OURS' }, 412],
      [{ 'If-Match': '"other"' }, 412],
      [{ 'If-None-Match': '"1"' }, 204],
      [{ 'If-None-Match': '"1", W/OURS' }, 412],
      [{ 'If-Match': 'OURS', 'If-None-Match': '"1"' }, 204],
      [{ 'If-Match': '*', 'If-None-Match': '*' }, 412],
      [{ 'If-None-Match': '' }, 400],
    ])('%j', async (given, status) => {
      for (const method of ['PUT', 'DELETE']) {
        const ours = etagOf(await ask(leader, 'PUT', '/kv/guarded', { body: 'old' }));
        const headers = Object.fromEntries(
          Object.entries(given).map(([name, value]) => [name, value.replace('OURS', ours)]),
        );
        const answer = await ask(follower, method, '/kv/guarded', { headers });
        expect(answer.status).toBe(status);
        if (status === 412) expect(`"${answer.json().currentVersion}"`).toBe(ours);
        expect((await ask(leader, 'GET', '/kv/guarded')).text === 'old').toBe(status !== 204);
      }
    });

    it('concurrent writes are each evaluated against the version that they replace', async () => {
      const statuses = async (headers: Record<string, string>): Promise<number[]> => {
        const puts = cluster.urls.map((url) => ask(url, 'PUT', '/kv/raced', { headers }));
        return (await Promise.all(puts)).map(({ status }) => status).sort();
      };
      expect(await statuses({ 'If-None-Match': '"1"' })).toEqual([201, 204, 204]);
      const ours = etagOf(await ask(leader, 'GET', '/kv/raced'));
      expect(await statuses({ 'If-Match': `"1", ${ours}` })).toEqual([204, 412, 412]);
    });

    it('a retry in a session gets the first result, although the version has changed', async () => {
      const ours = etagOf(await ask(leader, 'PUT', '/kv/retried'));
      const session = String((await ask(leader, 'POST', '/sessions')).json().session);
      const headers = { 'DS-Session': session, 'DS-Sequence': '1', 'If-Match': `"1", ${ours}` };
      const first = await ask(leader, 'PUT', '/kv/retried', { headers });
      const retry = await ask(follower, 'PUT', '/kv/retried', { headers });
      expect([first.status, retry.status, etagOf(retry)]).toEqual([204, 204, etagOf(first)]);
    });
  });

  describe('HTTP semantics', () => {
    it('a partial PUT is rejected and leaves the value unchanged', async () => {
      await ask(leader, 'PUT', '/kv/whole', { body: 'abcd' });
      const headers = { 'Content-Range': 'bytes 2-3/4' };
      expect((await ask(leader, 'PUT', '/kv/whole', { body: 'cd', headers })).status).toBe(400);
      expect((await ask(leader, 'GET', '/kv/whole')).text).toBe('abcd');
    });

    it('Allow lists HEAD wherever it lists GET', async () => {
      const allowed = async (path: string) => (await ask(leader, 'PATCH', path)).headers.allow;
      expect(await allowed('/kv/a')).toBe('GET, PUT, DELETE, HEAD');
      expect(await allowed('/sessions')).toBe('POST');
    });

    it('an ETag with a leading zero does not match', async () => {
      const ours = etagOf(await ask(leader, 'PUT', '/kv/padded'));
      const headers = { 'If-Match': ours.replace('"', '"0') };
      expect((await ask(leader, 'PUT', '/kv/padded', { headers })).status).toBe(412);
    });

    it('a batch that is not UTF-8 is rejected, not altered', async () => {
      const operations = [{ op: 'put', key: 'latin', value: 'Zoë' }];
      const body = Buffer.from(JSON.stringify({ operations }), 'latin1');
      const headers = { 'Content-Type': 'application/json' };
      expect((await ask(leader, 'POST', '/kv', { headers, body })).status).toBe(400);
      expect((await ask(leader, 'GET', '/kv/latin')).status).toBe(404);
    });

    it('a target in absolute form names the same resource', async () => {
      await ask(leader, 'PUT', '/kv/x/../y', { body: 'dots' });
      expect((await ask(leader, 'GET', `${leader}/kv/x/../y?consistency=stale`)).text).toBe('dots');
    });

    it.each([
      ['/watch', 'text/event-stream'],
      ['/backup', 'application/x-ndjson'],
    ])('HEAD %s ends after the headers', async (path, type) => {
      const { status, headers } = await ask(follower, 'HEAD', path);
      expect([status, headers['content-type']]).toEqual([200, type]);
    });
  });

  describe('conditions of reads', () => {
    const read = async (name: string, value: string, method = 'GET', path = '/kv/known') => {
      const { status, text } = await ask(follower, method, path, { headers: { [name]: value } });
      return [status, status === 200 ? text : ''];
    };

    it.each([
      ['If-None-Match', '*', 304],
      ['If-None-Match', 'OURS', 304],
      ['If-None-Match', 'W/OURS', 304],
      ['If-None-Match', '"1", OURS', 304],
      ['If-None-Match', '"1"', 200],
      ['If-None-Match', ', "0", , OURS,', 304],
      ['If-None-Match', '"a,b"', 200],
      ['If-Match', '*', 200],
      ['If-Match', '"1", OURS', 200],
      ['If-Match', '"1"', 412],
      ['If-Match', 'W/OURS', 412],
      ['If-Match', '12', 400],
      ['If-None-Match', '12', 400],
    ] as const)('%s: %s', async (name, value, status) => {
      const ours = etagOf(await ask(leader, 'PUT', '/kv/known', { body: 'it' }));
      const text = value.replace('OURS', ours);
      expect(await read(name, text)).toEqual([status, status === 200 ? 'it' : '']);
      expect((await read(name, text, 'HEAD'))[0]).toBe(status);
      // Conditions do not apply to a missing key.
      if (status !== 400) expect((await read(name, text, 'GET', '/kv/unknown'))[0]).toBe(404);
    });
  });

  describe('scans', () => {
    it('list a prefix page by page, readable where it is text', async () => {
      for (const name of ['a', 'b', 'c', 'd', 'e']) {
        await ask(leader, 'PUT', `/kv/list%2F${name}`, { body: `value ${name}` });
      }
      await ask(leader, 'PUT', '/kv/list%2F%ff', { body: Buffer.from([0, 255]) });
      const keys: unknown[] = [];
      let path: unknown = '/kv?prefix=list/&limit=2';
      while (typeof path === 'string') {
        const page = (await ask(follower, 'GET', path)).json();
        const entries = page.entries as { key?: string; keyBase64?: string }[];
        keys.push(...entries.map(({ key, keyBase64 }) => key ?? keyBase64));
        path = page.next;
      }
      const binary = Buffer.from('list/\xff', 'latin1').toString('base64');
      expect(keys).toEqual(['list/a', 'list/b', 'list/c', 'list/d', 'list/e', binary]);
      const last = (await ask(leader, 'GET', '/kv?prefix=list/&after=list/e')).json();
      expect(last).toMatchObject({
        entries: [{ keyBase64: binary, valueBase64: 'AP8=' }],
        next: null,
      });
    });
  });

  describe('batches', () => {
    const batch = (operations: unknown[], headers = { 'Content-Type': 'application/json' }) =>
      ask(follower, 'POST', '/kv', { headers, body: JSON.stringify({ operations }) });

    it('apply atomically, under one version', async () => {
      await ask(leader, 'PUT', '/kv/batch-old', { body: 'x' });
      const answer = await batch([
        { op: 'put', key: 'batch-a', value: 'text' },
        { op: 'put', key: 'batch-b', valueBase64: 'AP8=' },
        { op: 'delete', key: 'batch-old', ifExists: true },
        { op: 'check', key: 'batch-none', ifExists: false },
      ]);
      expect(answer.status).toBe(200);
      const { version, found } = answer.json();
      expect(found).toEqual([null, null, true, false]);
      expect(etagOf(await ask(leader, 'GET', '/kv/batch-b'))).toBe(`"${version}"`);
      expect((await ask(leader, 'GET', '/kv/batch-old')).status).toBe(404);
    });

    it('change nothing if a condition fails, and name that operation', async () => {
      const answer = await batch([
        { op: 'put', key: 'batch-never', value: 'x' },
        { op: 'check', key: 'batch-none', ifExists: true },
      ]);
      expect(answer.status).toBe(412);
      expect(answer.json()).toMatchObject({ code: 'KV_CONFLICT', operation: 1, currentVersion: 0 });
      expect((await ask(leader, 'GET', '/kv/batch-never')).status).toBe(404);
    });

    it('are rejected with a content type that an HTML form could send', async () => {
      const answer = await batch([{ op: 'delete', key: 'x' }], { 'Content-Type': 'text/plain' });
      expect([answer.status, answer.json().code]).toEqual([400, 'KV_BAD_REQUEST']);
    });
  });

  describe('bad input is rejected with a reason and has no other effect', () => {
    const json = { 'Content-Type': 'application/json' };
    it.each([
      ['PUT', '/kv/%zz', {}, 400, 'KV_BAD_REQUEST'],
      ['GET', `/kv/${'k'.repeat(1_025)}`, {}, 400, 'KV_BAD_REQUEST'],
      ['GET', '/kv/', {}, 404, 'KV_NOT_FOUND'],
      ['GET', '/elsewhere', {}, 404, 'KV_NOT_FOUND'],
      ['GET', '/__proto__', {}, 404, 'KV_NOT_FOUND'],
      ['PATCH', '/kv/a', {}, 405, 'KV_METHOD_NOT_ALLOWED'],
      ['DELETE', '/kv', {}, 405, 'KV_METHOD_NOT_ALLOWED'],
      ['GET', '/kv/a?consistency=eventual', {}, 400, 'KV_BAD_REQUEST'],
      ['GET', '/kv/a?colour=red', {}, 400, 'KV_BAD_REQUEST'],
      ['GET', '/kv?limit=1&limit=2', {}, 400, 'KV_BAD_REQUEST'],
      ['GET', '/kv?limit=0', {}, 400, 'KV_BAD_REQUEST'],
      ['GET', '/kv?limit=many', {}, 400, 'KV_BAD_REQUEST'],
      ['PUT', '/kv/a', { headers: { 'If-Match': 'W/"1"' } }, 412, 'KV_CONFLICT'],
      ['PUT', '/kv/a', { headers: { 'If-None-Match': '1' } }, 400, 'KV_BAD_REQUEST'],
      ['PUT', '/kv/a', { headers: { 'If-Match': '*, "1"' } }, 400, 'KV_BAD_REQUEST'],
      ['PUT', '/kv/a', { headers: { 'DS-Session': '1' } }, 400, 'KV_BAD_REQUEST'],
      [
        'PUT',
        '/kv/a',
        { headers: { 'DS-Session': '-1', 'DS-Sequence': '1' } },
        400,
        'KV_BAD_REQUEST',
      ],
      [
        'PUT',
        '/kv/a',
        { headers: { 'DS-Session': '99999', 'DS-Sequence': '1' } },
        410,
        'KV_SESSION_EXPIRED',
      ],
      [
        'PUT',
        '/kv/a',
        { headers: { 'DS-Session': '1', 'DS-Sequence': '562949953421313' } },
        400,
        'KV_BAD_REQUEST',
      ],
      ['POST', '/kv', { headers: { ...json, 'If-Match': '"1"' } }, 400, 'KV_BAD_REQUEST'],
      ['POST', '/kv', { headers: json, body: '{' }, 400, 'KV_BAD_REQUEST'],
      ['POST', '/kv', { headers: json, body: '[]' }, 400, 'KV_BAD_REQUEST'],
      ['POST', '/kv', { headers: json, body: '{"operations":[]}' }, 400, 'KV_BAD_REQUEST'],
      [
        'POST',
        '/kv',
        { headers: json, body: '{"operations":[{"op":"put","key":"a"}]}' },
        400,
        'KV_BAD_REQUEST',
      ],
    ] as const)('%s %s', async (method, path, options, status, code) => {
      const answer = await ask(leader, method, path, options);
      expect([answer.status, answer.json().code]).toEqual([status, code]);
      expect(answer.json().detail).not.toBe('');
      expect((await ask(leader, 'GET', '/health/live')).status).toBe(200);
    });
  });

  describe('monitoring endpoints', () => {
    /** On a loaded machine, leadership may have moved. */
    const askLeader = async (path: string): Promise<Answer> => {
      const { url } = (await cluster.leader()).http;
      await ask(url, 'PUT', '/kv/told', { body: 'x' });
      await ask(url, 'GET', '/kv/told');
      return ask(url, 'GET', path);
    };

    it('status has every field that the dashboard reads', async () => {
      const status = (await askLeader('/status')).json();
      expect(status).toMatchObject({
        role: 'leader',
        leader: status.id,
        members: ['n1', 'n2', 'n3'],
        isolated: false,
        pid: process.pid,
        store: { state: 'open' },
        transport: { self: status.id },
        counters: { errors: expect.any(Number), forwarded: expect.any(Number) },
        latency: { write: { p50Ms: expect.any(Number) }, read: { p99Ms: expect.any(Number) } },
      });
      expect(Object.keys(status.peers as object)).toHaveLength(2);
      for (const field of [
        'term',
        'commitIndex',
        'appliedIndex',
        'firstIndex',
        'lastIndex',
        'uptimeMs',
      ]) {
        expect(status[field]).toEqual(expect.any(Number));
      }
    });

    it('metrics use the Prometheus format', async () => {
      const { headers, text } = await askLeader('/metrics');
      expect(headers['content-type']).toContain('text/plain');
      expect(text).toMatch(/^ds_raft_leader 1$/m);
      expect(text).toMatch(/^ds_raft_has_leader 1$/m);
      expect(text).toMatch(/^ds_raft_follower_lag_entries\{peer="n\d"\} \d+$/m);
      expect(text).toMatch(/^ds_raft_sync_seconds_count [1-9]/m);
      expect(text).toMatch(/^ds_raft_refused_total\{reason="message"\} 0$/m);
      expect(text).toMatch(/^ds_kv_operations_total\{kind="writes"\} [1-9]/m);
      expect(text).toMatch(/^ds_kv_request_seconds_count\{kind="write"\} [1-9]/m);
    });

    it('readiness reflects whether clients can be served', async () => {
      expect(await ask(follower, 'GET', '/health/ready')).toMatchObject({ status: 200 });
    });
  });
}
