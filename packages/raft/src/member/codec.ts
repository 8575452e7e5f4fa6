/** Converts the commands, queries and results of `openRaftMember` to and from bytes. */
import { argument, bytes, jsonText, oneOf, pooledText, type Validator } from '@ds/internal';

/** `'json'` takes JSON data and `undefined`. `'bytes'`, or its alias `'raw'`, takes `Uint8Array`s. */
export type RaftEncoding = 'json' | 'bytes' | 'raw';

export const ENCODING: Validator<RaftEncoding> = /* @__PURE__ */ oneOf('json', 'bytes', 'raw');

export interface Codec {
  /** @param subject begins the message of the `TypeError` for a value that cannot be encoded */
  encode(subject: string, value: unknown): Uint8Array;
  decode(encoded: Uint8Array): unknown;
}

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

const BYTES: Codec = {
  encode: (subject, value) => argument(subject, value, bytes),
  decode: (encoded) => encoded,
};

export const CODECS: Readonly<Record<RaftEncoding, Codec>> = {
  // No JSON text is empty, so no bytes stand for `undefined`.
  json: {
    encode: (subject, value) => pooledText(value === undefined ? '' : jsonText(subject, value)),
    decode: (encoded) => (encoded.length === 0 ? undefined : JSON.parse(decoder.decode(encoded))),
  },
  bytes: BYTES,
  raw: BYTES,
};
