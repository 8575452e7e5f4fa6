/** Revoking a token ends the streams that were opened with it. */
import { type IncomingMessage, request } from 'node:http';
import { ClientTokens } from '@ds/transport-ws/internal';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseTokenFile } from '../../src/server/token-file.ts';
import { Cluster } from '../cluster.ts';
import { ask } from './ask.ts';

const [LEAKED, NEXT, OTHER] = ['the-leaked-secret', 'the-secret-after-it', 'another-one-s-secret'];
const tokens = new ClientTokens(parseTokenFile(`web ${LEAKED}\nops ${OTHER}`));
let cluster: Cluster;
let url: string;
beforeAll(async () => {
  const authenticate = (token: string) => tokens.ownerOf(token)?.until;
  cluster = await Cluster.open({ http: { authenticate } });
  url = cluster.urls[0]!;
});
afterAll(() => cluster[Symbol.asyncDispose]());

const bearing = (token: string) => ({ Authorization: `Bearer ${token}` });

/** Opens a response without reading it. */
function open(path: string, token: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(`${url}${path}`, { headers: bearing(token) }, resolve)
      .on('error', reject)
      .end();
  });
}

async function readUntil(response: IncomingMessage, text: string): Promise<string> {
  let read = '';
  for await (const chunk of response.iterator({ destroyOnReturn: false })) {
    read += chunk;
    if (read.includes(text)) return read;
  }
  throw new Error(`it ended without ${text}`);
}

it('revoking a token ends its watches and backups, and no others', async () => {
  const headers = bearing(OTHER);
  // Large enough that the backup is still streaming when its headers arrive.
  const body = Buffer.alloc(1_000_000, 'x');
  for (let i = 0; i < 16; i += 1) await ask(url, 'PUT', `/kv/large/${i}`, { headers, body });
  const watch = await open('/watch?prefix=small', LEAKED);
  const others = await open('/watch?prefix=small', OTHER);
  for (const response of [watch, others]) await readUntil(response, 'event: current');
  const backup = await open('/backup', LEAKED);

  tokens.replace(parseTokenFile(`web ${NEXT}\nops ${OTHER}`));
  const end = Buffer.concat(await watch.toArray()).toString();
  expect(end).toMatch(/^event: problem\ndata: {"code":"KV_UNAUTHORIZED","detail":"the tok/);
  await expect(backup.toArray()).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect((await open('/watch', LEAKED)).statusCode).toBe(401);
  await ask(url, 'PUT', '/kv/small', { headers, body: '1' });
  await readUntil(others, '"key":"small"');
  others.destroy();
});
