/** The encoding of the map, identities and ownership keys: JSON with a header and a checksum. */
import { crc32 } from '@ds/internal';
import { corrupt } from './envelope.ts';
import { startsWith, toBytes, toText } from './keys.ts';

const FORMAT_VERSION = 1;

function header(kind: string, json: Uint8Array): string {
  return `ds-shard-${kind} ${FORMAT_VERSION} ${crc32(json).toString(16).padStart(8, '0')}\n`;
}

/** `fields` is JSON, in which a `Uint8Array` may stand anywhere. */
export function encodeDocument(kind: string, fields: object): Uint8Array {
  const json = JSON.stringify(fields, function (this: Record<string, unknown>, name, value) {
    // A Buffer has been through its toJSON() by now, so look at the original.
    const original = this[name];
    return original instanceof Uint8Array ? { $hex: original.toHex() } : value;
  });
  return toBytes(kind, header(kind, toBytes(kind, json)) + json);
}

/** Whether `stored` claims to be of this kind. Only decoding verifies it. */
export function isDocument(kind: string, stored: Uint8Array): boolean {
  return startsWith(stored, toBytes(kind, `ds-shard-${kind} `));
}

/** @throws {KvError} `KV_CORRUPT`, also if `isValid` fails or throws */
export function decodeDocument<T>(
  kind: string,
  stored: Uint8Array,
  isValid: (fields: T) => boolean,
): T {
  try {
    const start = stored.indexOf(0x0a) + 1;
    const json = stored.subarray(start);
    if (toText(stored.subarray(0, start)) !== header(kind, json)) {
      throw new RangeError('wrong header or checksum');
    }
    const fields: T = JSON.parse(toText(json), (_, value) =>
      typeof value?.$hex === 'string' ? Uint8Array.fromHex(value.$hex) : value,
    );
    if (!isValid(fields)) throw new RangeError('invalid fields');
    return fields;
  } catch (cause) {
    throw corrupt(`the stored ${kind} record`, cause);
  }
}

export function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
