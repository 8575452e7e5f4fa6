/** Reads a request trace: text with one key per line, optionally compressed with gzip. */
import { gunzipSync } from 'node:zlib';
import { containerOf, decodeTextFile } from '@ds/internal';

/** Returns the requested keys in order. `name` identifies the file in error messages. */
export function parseTrace(bytes: Buffer, name: string, encoding?: string): string[] {
  if (containerOf(bytes)?.name === 'gzip') return parseTrace(gunzip(bytes, name), name, encoding);
  const decoded = decodeTextFile(bytes, { name, encoding, option: '--encoding' });
  // Ctrl-Z ends some files from Windows.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: matches that end-of-file mark
  const text = decoded.replace(/\x1a$/, '');
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these identify binary data
  if (/[\0-\x08]/.test(text)) {
    throw new Error(`${name} contains binary data: convert it to UTF-8 text with one key per line`);
  }
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  // The numeric traces of the LIRS authors have "*" lines, which are not requests.
  const isNumeric = lines.every((line) => /^(\d*|\*)$/.test(line));
  const keys = lines.filter((line) => line !== '' && !(isNumeric && line === '*'));
  if (keys.length === 0) throw new Error(`${name} has no requests`);
  return keys;
}

function gunzip(bytes: Buffer, name: string): Buffer {
  try {
    return gunzipSync(bytes);
  } catch (cause) {
    throw new Error(`${name} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  }
}
