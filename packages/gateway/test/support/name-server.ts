/** A private name server on loopback, with A and SRV records (RFC 1035, 4.1; RFC 2782). */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';

export type SrvRecord = readonly [priority: number, weight: number, port: number, target: string];

export interface NameServer {
  readonly address: string;
  /** IPv4 addresses or SRV records, by name. Any other name does not exist. */
  readonly records: Map<string, readonly (string | SrvRecord)[]>;
  /** The names for which the server reports a failure of its own. */
  readonly failing: Set<string>;
}

const [A, SRV] = [1, 33];

export async function startNameServer(): Promise<NameServer> {
  const records: NameServer['records'] = new Map();
  const failing = new Set<string>();
  const socket = createSocket('udp4').on('message', (query, from) => {
    const labels: string[] = [];
    let at = 12;
    for (; query[at]! > 0; at += query[at]! + 1) {
      labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
    }
    const type = query.readUInt16BE(at + 1);
    const name = labels.join('.').toLowerCase();
    const known = failing.has(name) ? undefined : records.get(name);
    // No error, SERVFAIL or NXDOMAIN.
    const code = known ? 0 : failing.has(name) ? 2 : 3;
    const answers = (known ?? [])
      .filter((record) => type === (typeof record === 'string' ? A : SRV))
      .map(dataOf)
      // A pointer to the question's name, the type, the class, a TTL of 0, and the data.
      .map((data) => Buffer.concat([words(0xc00c, type, 1, 0, 0, data.length), data]));
    const header = words(query.readUInt16BE(0), 0x8580 + code, 1, answers.length, 0, 0);
    const response = Buffer.concat([header, query.subarray(12, at + 5), ...answers]);
    socket.send(response, from.port, from.address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  return { address: `127.0.0.1:${socket.address().port}`, records, failing };
}

function dataOf(record: string | SrvRecord): Buffer {
  if (typeof record === 'string') return Buffer.from(record.split('.').map(Number));
  const [priority, weight, port, target] = record;
  const labels = `${target}.`.split('.').map((label) => String.fromCharCode(label.length) + label);
  return Buffer.concat([words(priority, weight, port), Buffer.from(labels.join(''))]);
}

function words(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
