/** Identifies an engine as one replica's log. See docs/format.md. */
import { KvError } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';
import { Decoder, Encoder, HEADER_KEY } from './format.ts';
import type { ReplicaLogOptions } from './replica-log.ts';

const MAGIC = /* @__PURE__ */ new TextEncoder().encode('DSRL');
/** Version 2 marks a log whose epoch table has been trimmed. */
const LATEST_VERSION = 2;

function identity({ cluster, kind }: ReplicaLogOptions): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ kind, cluster }));
}

export function encodeHeader(
  options: ReplicaLogOptions,
  replicaId: number,
  version: 1 | 2,
): Uint8Array {
  const encoder = new Encoder();
  encoder.bytes(MAGIC);
  return encoder.integers(version, replicaId).sized(identity(options)).seal();
}

/** Returns the replica id, or undefined for an empty engine. */
export function readHeader(options: ReplicaLogOptions): number | undefined {
  const { store } = options;
  const reject = (holds: string): KvError =>
    new KvError('KV_REJECTED', `the engine holds ${holds}; use its settings or an empty engine`);
  const bytes = store.get(HEADER_KEY);
  if (bytes === undefined) {
    if ([...store.range({ limit: 1 })].length > 0) throw reject('another kind of store');
    return undefined;
  }
  const decoder = Decoder.unseal('the header', bytes);
  if (compareBytes(decoder.bytes(4), MAGIC) !== 0) throw reject('another kind of store');
  const version = decoder.integer();
  if (version < 1 || version > LATEST_VERSION) {
    throw reject(`format ${version}, not 1 to ${LATEST_VERSION}`);
  }
  const [replicaId, stored, expected] = [decoder.integer(), decoder.sized(), identity(options)];
  if (compareBytes(stored, expected) === 0) return replicaId;
  const text = new TextDecoder('utf-8', { ignoreBOM: true });
  throw reject(`data of ${text.decode(stored)}, not of ${text.decode(expected)}`);
}
