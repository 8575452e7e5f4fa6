/** Recognises compressed and binary files by their first bytes, so that an error can name them. */

export interface Container {
  readonly name: string;
  /** Completes "the file is". */
  readonly words: string;
}

/** Enough to tell the signatures from text. */
export const SIGNATURE_BYTES = 10;

const SIGNATURES: readonly (readonly [name: string, hex: RegExp, words: string])[] = [
  ['gzip', /^1f8b08/, 'compressed with gzip'],
  // A stream may start with a skippable frame.
  ['zstd', /^(28b52ffd|5.2a4d18)/, 'compressed with Zstandard'],
  ['bzip2', /^425a683[1-9](314159265359|177245385090)/, 'compressed with bzip2'],
  ['xz', /^fd377a585a00/, 'compressed with xz'],
  ['lz4', /^04224d18/, 'compressed with LZ4'],
  ['snappy', /^ff060000734e61507059/, 'compressed with Snappy'],
  ['zip', /^504b(0304|0506)/, 'a ZIP archive, or a workbook such as .xlsx'],
  ['xls', /^d0cf11e0a1b11ae1/, 'an Office document, such as .xls'],
  ['parquet', /^5041523115[\da-f]{2}15/, 'a Parquet file'],
  ['avro', /^4f626a01/, 'an Avro container file'],
];

export function containerOf(head: Uint8Array): Container | undefined {
  const hex = head.subarray(0, SIGNATURE_BYTES).toHex();
  const found = SIGNATURES.find(([, pattern]) => pattern.test(hex));
  return found && { name: found[0], words: found[2] };
}
