/** Converts the commands, queries and results of `openRaftMember` to and from bytes. */
import { argument, bytes, jsonText, oneOf, pooledText, type Validator } from '@ds/internal';

/** `'json'` takes JSON data and `undefined`. `'raw'` takes `Uint8Array`s, and leaves them as they are. */
export type RaftEncoding = 'json' | 'raw';

export const ENCODING: Validator<RaftEncoding> = /* @__PURE__ */ oneOf('json', 'raw');

export interface Codec {
  /** @param subject begins the message of the `TypeError` for a value that cannot be encoded */
  encode(subject: string, value: unknown): Uint8Array;
  decode(encoded: Uint8Array): unknown;
}

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

export const CODECS: Readonly<Record<RaftEncoding, Codec>> = {
  // No JSON text is empty, so no bytes stand for `undefined`.
  json: {
    encode: (subject, value) => pooledText(value === undefined ? '' : jsonText(subject, value)),
    decode: (encoded) => (encoded.length === 0 ? undefined : JSON.parse(decoder.decode(encoded))),
  },
  raw: {
    encode: (subject, value) => argument(subject, value, bytes),
    decode: (encoded) => encoded,
  },
};
