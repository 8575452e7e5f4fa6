/** Starts three nodes of `apps/kv-store`, as its README starts them. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { http1 } from './http1.ts';
import { Servers } from './servers.ts';
import { type Interface, KEYS, requests, type Store, VALUE } from './store.ts';
import { websocket, websocketRequest } from './websocket.ts';
import { putUntilAnswered } from './write-gap.ts';

const BENCH = fileURLToPath(import.meta.url).replace(/[/\\](dist|src)[/\\].*$/, '');
export const KV_STORE_DIST: string = join(BENCH, '../kv-store/dist');
const SERVER = join(KV_STORE_DIST, 'server.js');
const IDS = ['n1', 'n2', 'n3'];
export const CLIENT = { name: 'bench', secret: 'a-token-that-the-clients-have' } as const;
const TOKEN = { Authorization: `Bearer ${CLIENT.secret}` };
const HEAD = `HTTP/1.1\r\nHost: bench\r\nAuthorization: ${TOKEN.Authorization}\r\n`;

export async function openKvStore(flags: readonly string[]): Promise<Store> {
  if (!existsSync(SERVER))
    throw new Error(`${SERVER} is not built: run npm run demo or npm test once`);
  const servers = new Servers('ours');
  const ports = await freePorts(9);
  const [binary, http, peers] = [ports.slice(0, 3), ports.slice(3, 6), ports.slice(6)];
  const [key, tokens] = [join(servers.folder, 'key'), join(servers.folder, 'tokens')];
  writeFileSync(key, 'a key that the three nodes share');
  writeFileSync(tokens, `${CLIENT.name} ${CLIENT.secret}\n`);
  servers.start(
    IDS.map((id, i) => [
      process.execPath,
      ...[SERVER, '--id', id, '--data', join(servers.folder, id), '--key-file', key],
      ...['--http', `127.0.0.1:${http[i]}`, '--listen', `127.0.0.1:${peers[i]}`, ...flags],
      ...['--binary', `127.0.0.1:${binary[i]}`, '--token-file', tokens, '--bootstrap'],
      ...IDS.flatMap((peer, j) =>
        i === j ? [] : ['--peer', `${peer}=ws://127.0.0.1:${peers[j]}`],
      ),
    ]),
  );
  const store = { servers, native: native(binary), http: overHttp(http), leader };
  for (const port of binary) await putUntilAnswered(store, port);
  for (let i = 0; i < KEYS; i += 1_000) await fill(http[0]!, i);
  return store;

  async function leader(): Promise<number | undefined> {
    const answers = await Promise.all(http.map((port) => role(port)));
    const place = answers.indexOf('leader');
    return place < 0 ? undefined : place;
  }
}

function native(ports: readonly number[]): Interface {
  // Connections tell themselves apart by what follows their name.
  let opened = 0;
  return {
    ports,
    protocol: () => websocket({ ...CLIENT, name: `${CLIENT.name}/${opened++}` }),
    put: requests((key) => websocketRequest([2, putCommand(Buffer.from(key))])),
    get: requests((key) => websocketRequest([1, Buffer.from(key), false])),
  };
}

/** A batch of one unconditional put, as command-codec.ts of @ds/raft draws it. */
function putCommand(key: Buffer): Buffer {
  const length = [(VALUE.length & 0x7f) | 0x80, VALUE.length >> 7];
  return Buffer.concat([Buffer.from([0x21, 0, 1, 1, key.length]), key, Buffer.from(length), VALUE]);
}

function overHttp(ports: readonly number[]): Interface {
  const put = (key: string): Buffer =>
    Buffer.from(`PUT /kv/${key} ${HEAD}Content-Length: ${VALUE.length}\r\n\r\n${VALUE}`);
  const get = (key: string): Buffer => Buffer.from(`GET /kv/${key} ${HEAD}\r\n`);
  return { ports, protocol: http1, put: requests(put), get: requests(get) };
}

async function role(port: number): Promise<unknown> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}/status`, { headers: TOKEN });
    return ((await response.json()) as { role?: unknown }).role;
  } catch {
    // Killed, or not yet started: it does not lead.
    return undefined;
  }
}

/** Every key exists before anything is read. */
async function fill(port: number, first: number): Promise<void> {
  const operations = Array.from({ length: 1_000 }, (_, i) => ({
    op: 'put',
    key: `key-${first + i}`,
    value: VALUE.toString(),
  }));
  const response = await fetch(`http://127.0.0.1:${port}/kv`, {
    method: 'POST',
    headers: { ...TOKEN, 'Content-Type': 'application/json' },
    body: JSON.stringify({ operations }),
  });
  if (!response.ok) throw new Error(await response.text());
}
