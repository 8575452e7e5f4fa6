/** Three etcd processes with their defaults, accessed over gRPC and over the JSON gateway. */
import { ask, startEtcd } from './etcd-servers.ts';
import { bytesField, grpc, grpcRequest } from './grpc.ts';
import { http1 } from './http1.ts';
import { type Interface, KEYS, requests, type Store, VALUE } from './store.ts';
import { putUntilAnswered } from './write-gap.ts';

export async function openEtcd(): Promise<Store> {
  const { servers, clients } = await startEtcd();
  const store = { servers, native: native(clients), http: gateway(clients), leader };
  for (const port of clients) await putUntilAnswered(store, port);
  for (let i = 0; i < KEYS; i += 100) await fill(clients[0]!, i);
  return store;

  async function leader(): Promise<number | undefined> {
    const answers = await Promise.all(clients.map((port) => leads(port)));
    const place = answers.indexOf(true);
    return place < 0 ? undefined : place;
  }
}

function native(ports: readonly number[]): Interface {
  const put = (key: string): Buffer =>
    grpcRequest(
      '/etcdserverpb.KV/Put',
      Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, VALUE)]),
    );
  // A range without `serializable` is linearizable.
  const get = (key: string): Buffer =>
    grpcRequest('/etcdserverpb.KV/Range', bytesField(1, Buffer.from(key)));
  return { ports, protocol: grpc, put: requests(put), get: requests(get) };
}

function gateway(ports: readonly number[]): Interface {
  const value = VALUE.toString('base64');
  return {
    ports,
    protocol: http1,
    put: requests((key) => post('/v3/kv/put', { key: base64(key), value })),
    get: requests((key) => post('/v3/kv/range', { key: base64(key) })),
  };
}

function post(path: string, json: unknown): Buffer {
  const body = JSON.stringify(json);
  return Buffer.from(
    `POST ${path} HTTP/1.1\r\nHost: bench\r\nContent-Type: application/json\r\n` +
      `Content-Length: ${body.length}\r\n\r\n${body}`,
  );
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

async function leads(port: number): Promise<boolean> {
  try {
    const status = (await ask(port, '/v3/maintenance/status', {})) as {
      header?: { member_id?: string };
      leader?: string;
    };
    return status.leader !== undefined && status.leader === status.header?.member_id;
  } catch {
    // Killed, or not yet started: it does not lead.
    return false;
  }
}

/** Every key exists before anything is read; etcd takes 128 operations in one transaction. */
async function fill(port: number, first: number): Promise<void> {
  const value = VALUE.toString('base64');
  const success = Array.from({ length: 100 }, (_, i) => ({
    requestPut: { key: base64(`key-${first + i}`), value },
  }));
  await ask(port, '/v3/kv/txn', { success });
}
