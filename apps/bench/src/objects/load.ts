/**
 * The workload, and a minimal S3 client. An SDK would cost more CPU per request than either server,
 * and so hide the difference between them.
 */
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { Agent, request } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import type { Measurements } from '../contender.ts';
import { perSecond } from '../timing.ts';

export const ROWS = {
  smallPut: 'a. put 4 KiB, unsynced',
  smallGet: 'b. get 4 KiB',
  largePut: 'c. put 8 MiB, unsynced',
  largeGet: 'd. get 8 MiB',
  smallSynced: 'e. put 4 KiB, ours synced',
  largeSynced: 'f. put 8 MiB, ours synced',
  smallReplicated: 'g. put 4 KiB, our replicated store with one replica, unsynced',
  largeReplicated: 'h. put 8 MiB, our replicated store with one replica, unsynced',
} as const;

export interface Server {
  readonly endpoint: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
}

/** The bucket for each kind of row. */
export type Buckets = Readonly<Record<'unsynced' | 'synced' | 'replicated', string>>;

const SMALL = { bytes: 4096, inFlight: 16, unitsPerRequest: 1 };
const LARGE = { bytes: 8 * 2 ** 20, inFlight: 4, unitsPerRequest: 8 };
type Shape = typeof SMALL;

export const agent: Agent = new Agent({ keepAlive: true });

export function measurements(server: Server, buckets: Buckets): Measurements {
  const send = clientOf(server);
  let written = 0;
  const puts = (bucket: string, shape: Shape) => (durationMs: number) => {
    const body = randomBytes(shape.bytes);
    return rate(shape, durationMs, () => send('PUT', `/${bucket}/put-${written++}`, body));
  };
  const gets = (bucket: string, shape: Shape) => async (durationMs: number) => {
    const paths = Array.from({ length: shape.inFlight }, () => `/${bucket}/get-${written++}`);
    await Promise.all(paths.map((path) => send('PUT', path, randomBytes(shape.bytes))));
    return rate(shape, durationMs, async (worker) => {
      const bytes = await send('GET', paths[worker]!);
      if (bytes !== shape.bytes) throw new Error(`read ${bytes} of ${shape.bytes} bytes`);
    });
  };
  // Synced puts come first, so that they do not wait for the dirty pages of the others.
  return {
    [ROWS.smallSynced]: puts(buckets.synced, SMALL),
    [ROWS.largeSynced]: puts(buckets.synced, LARGE),
    [ROWS.smallPut]: puts(buckets.unsynced, SMALL),
    [ROWS.smallGet]: gets(buckets.unsynced, SMALL),
    [ROWS.smallReplicated]: puts(buckets.replicated, SMALL),
    [ROWS.largeGet]: gets(buckets.unsynced, LARGE),
    [ROWS.largePut]: puts(buckets.unsynced, LARGE),
    [ROWS.largeReplicated]: puts(buckets.replicated, LARGE),
  };
}

/** SeaweedFS creates the volumes of a bucket on its first put, and fails concurrent puts meanwhile. */
export async function prime(server: Server, bucket: string): Promise<void> {
  const put = (): Promise<number> =>
    clientOf(server)('PUT', `/${bucket}/first`, randomBytes(SMALL.bytes));
  await put().catch(() => setTimeout(2000).then(put));
  await setTimeout(500);
}

async function rate(
  { inFlight, unitsPerRequest }: Shape,
  durationMs: number,
  call: (worker: number) => Promise<unknown>,
): Promise<number> {
  return unitsPerRequest * (await perSecond(inFlight, durationMs, call));
}

/** Sends requests with an unsigned payload, and resolves with the length of the response. */
function clientOf({ endpoint, credentials }: Server) {
  const { host } = new URL(endpoint);
  const time = new Date().toISOString().replace(/[:-]|\.\d+/g, '');
  const scope = `${time.slice(0, 8)}/us-east-1/s3/aws4_request`;
  const hmac = (key: Buffer, text: string): Buffer =>
    createHmac('sha256', key).update(text).digest();
  const key = scope
    .split('/')
    .reduce<Buffer>(hmac, Buffer.from(`AWS4${credentials.secretAccessKey}`));
  const signed = { host, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', 'x-amz-date': time };
  const names = Object.keys(signed).join(';');
  const lines = Object.entries(signed)
    .map(([name, value]) => `${name}:${value}\n`)
    .join('');

  return (method: string, path: string, body?: Buffer): Promise<number> => {
    const canonical = [method, path, '', lines, names, 'UNSIGNED-PAYLOAD'].join('\n');
    const digest = createHash('sha256').update(canonical).digest('hex');
    const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope, digest].join('\n')).toString(
      'hex',
    );
    const credential = `${credentials.accessKeyId}/${scope}`;
    const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
    return new Promise((resolve, reject) => {
      const options = { method, agent, headers: { ...signed, authorization } };
      const outgoing = request(endpoint + path, options, (response) => {
        let length = 0;
        let reason = '';
        response.on('data', (piece: Buffer) => {
          length += piece.length;
          if (response.statusCode !== 200) reason += piece;
        });
        response.on('error', reject).on('end', () => {
          if (response.statusCode === 200) resolve(length);
          else reject(new Error(`${method} ${path}: status ${response.statusCode} ${reason}`));
        });
      });
      outgoing.on('error', reject).end(body);
    });
  };
}
