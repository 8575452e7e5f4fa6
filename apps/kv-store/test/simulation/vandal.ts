/**
 * A client that sends malformed and forbidden requests. They must fail without stopping a node or
 * affecting other clients.
 */
import { sleep } from '@ds/clock';
import { encodeCommand } from '@ds/raft/coordination';
import { MAX_KEY_BYTES } from '@ds/raft/internal';
import type { NodeEnvironment } from '@ds/sim';
import { Requests } from '@ds/transport';
import { BINARY_CHANNEL, type BinaryResponse, decodeResponse } from '../../src/binary/protocol.ts';
import { encodeBatch } from '../../src/formats/commands.ts';

const own = Buffer.from('vandal');
const put = encodeBatch([{ type: 'put', key: own, value: own }]);
const tooMuch = 2 ** 49 + 1;

const REQUESTS: readonly unknown[] = [
  'hello',
  [],
  [1],
  [1, own, 'yes'],
  [1, new Uint8Array(MAX_KEY_BYTES + 1), false],
  [1, new Uint8Array(0), false],
  [2, own],
  [2, put.subarray(0, -1)],
  [2, Uint8Array.of(...put, 0)],
  [2, new Uint8Array(2 ** 20 - 200)],
  [2, encodeCommand({ kind: 'advance', elapsedMs: 1_000 })],
  [2, put, 1, tooMuch, 0],
  [2, put, tooMuch, 1, 0],
  [2, put, 1, 2, tooMuch],
  [2, put, 1, 1, 5],
  [2, put, 0, 0, 0],
  [2, put, 999_999, 1, 0],
  [2, put, 1.5, -1, 0],
  [4, null, null, 10 ** 9, false],
  [4, own, own, 0.5, true],
  [5],
];

export async function runVandal(
  { transport, clock, random }: NodeEnvironment,
  servers: readonly string[],
): Promise<void> {
  const requests = new Requests<unknown, unknown>({
    transport,
    clock,
    name: BINARY_CHANNEL,
    decodeRequest: (plain) => plain,
    decodeResponse: decodeResponse,
    random,
  });
  const draw = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  for (;;) {
    await sleep(clock, random() * 200);
    const request = draw(REQUESTS);
    const answer = await requests.request(draw(servers), request, { timeoutMs: 500 }).then(
      (answer) => answer as BinaryResponse,
      () => undefined,
    );
    if (answer?.kind === 'error' && answer.error.code === 'KV_FAILED') {
      throw new Error(`a node could not cope with ${JSON.stringify(request).slice(0, 200)}`);
    }
  }
}
