/** A client that stalls reading, sending or acknowledging cannot harm the node or other clients. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { KvError } from '../../src/errors.ts';
import { Cluster, type ClusterNode } from '../cluster.ts';
import { ask } from './ask.ts';

const MIB = 2 ** 20;
const LARGE = 900_000;
let cluster: Cluster;
let leader: ClusterNode;
beforeAll(async () => {
  cluster = await Cluster.open({ http: { maxBufferedBytes: 3 * MIB } });
  leader = await cluster.leader();
  await ask(leader.http.url, 'PUT', '/kv/large', { body: Buffer.alloc(LARGE, 'x') });
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function connection(): Promise<Socket> {
  const socket = connect(leader.http.port, '127.0.0.1');
  socket.on('error', () => {});
  await once(socket, 'connect');
  return socket;
}

it('at most one response is buffered for a client that pipelines and never reads', async () => {
  const reads = () => leader.node.status().counters.reads;
  const before = reads();
  const socket = await connection();
  socket.pause();
  socket.write('GET /kv/large HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(300));
  const others = 50;
  for (let i = 0; i < others; i += 1) {
    expect((await ask(leader.http.url, 'GET', '/kv/none')).status).toBe(404);
  }
  // The kernel's socket buffers hold a few megabytes.
  expect(reads() - before - others).toBeLessThan(100);
  // Once the client reads, every response arrives.
  let bytes = 0;
  for await (const chunk of socket) {
    bytes += chunk.length;
    if (bytes > 300 * LARGE) break;
  }
  expect(reads() - before - others).toBe(300);
});

it('a pipelined read sees the preceding write', async () => {
  const socket = await connection();
  const text = [
    'PUT /kv/own HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nnew',
    'GET /kv/own HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n',
  ].join('');
  socket.write(text);
  let answers = '';
  for await (const chunk of socket) answers += chunk;
  expect(answers).toMatch(/^HTTP\/1.1 201 .*HTTP\/1.1 200 .*new$/s);
});

it('clients that never finish their bodies do not block other writers', async () => {
  const head = `PUT /kv/slow HTTP/1.1\r\nHost: x\r\nContent-Length: ${LARGE}\r\n\r\n`;
  const put = async (): Promise<number> => {
    const body = Buffer.alloc(LARGE);
    return (await ask(leader.http.url, 'PUT', '/kv/quick', { body })).status;
  };
  const slow: Socket[] = [];
  do {
    slow.push(await connection());
    slow.at(-1)!.write(head + 'x'.repeat(LARGE - 1));
  } while ((await put()) !== 503);
  while ((await put()) >= 503);
  expect(slow.some(({ readyState }) => readyState === 'open')).toBe(true);
  for (const socket of slow) socket.destroy();
});

it('writes that wait for a leader are bounded in bytes', async () => {
  await using cut = await Cluster.open({ limits: { timeoutMs: 400, maxInFlightBytes: 3 * MIB } });
  const alone = await cut.leader();
  alone.transport.isolate();
  while (alone.node.leader !== undefined) await new Promise((resolve) => setImmediate(resolve));
  const codes = await Promise.all(
    Array.from({ length: 10 }, (_, i) =>
      alone.node.put(Buffer.from(`${i}`), Buffer.alloc(LARGE)).catch(({ code }: KvError) => code),
    ),
  );
  expect(codes.filter((code) => code === 'KV_OVERLOADED')).toHaveLength(7);
  expect(codes.filter((code) => code === 'KV_NO_LEADER')).toHaveLength(3);
});

it('a session without acknowledgements retains a bounded number of results', async () => {
  const session = await leader.node.registerSession();
  const send = async (sequence: number): Promise<void> => {
    const tag = { session, sequence, acknowledged: 0 };
    try {
      await leader.node.put(Buffer.from('s'), Buffer.from(`${sequence}`), { tag });
    } catch (error) {
      if (!(error instanceof KvError && error.code === 'KV_UNCERTAIN')) throw error;
      await send(sequence);
    }
  };
  for (let from = 1; from <= 9_000; from += 500) {
    await Promise.all(Array.from({ length: 500 }, (_, i) => send(from + i)));
  }
  const headers = { 'DS-Session': `${session}`, 'DS-Sequence': '9000' };
  const kept = await ask(leader.http.url, 'PUT', '/kv/s', { body: 'again', headers });
  expect(kept.status).toBe(204);
  // The first result was discarded, but the write is not reapplied.
  headers['DS-Sequence'] = '1';
  const forgotten = await ask(leader.http.url, 'PUT', '/kv/s', { body: 'again', headers });
  expect([forgotten.status, forgotten.json().code]).toEqual([409, 'KV_SESSION_STALE']);
  expect((await ask(leader.http.url, 'GET', '/kv/s')).text).toBe('9000');
});
