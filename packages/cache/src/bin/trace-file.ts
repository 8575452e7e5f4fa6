/** Reads a request trace: text with one key per line, optionally compressed with gzip. */
import { isUtf8 } from 'node:buffer';
import { gunzipSync } from 'node:zlib';

/** The first bytes of other compressed formats, and the command that unpacks each. */
const PACKED = [
  [/^fd377a585a00/, 'xz', 'xz -dc'],
  [/^28b52ffd/, 'Zstandard', 'zstd -dc'],
  [/^425a683.314159/, 'bzip2', 'bzip2 -dc'],
  [/^504b0304/, 'zip', 'unzip -p'],
] as const;

/** Returns the requested keys in order. `name` identifies the file in error messages. */
export function parseTrace(bytes: Buffer, name: string): string[] {
  const start = bytes.toString('hex', 0, 8);
  if (start.startsWith('1f8b')) return parseTrace(gunzip(bytes, name), name);
  for (const [magic, format, command] of PACKED) {
    if (!magic.test(start)) continue;
    throw new Error(`${name} is compressed with ${format}: unpack it with "${command}" first`);
  }
  // Ctrl-Z ends some files from Windows.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: matches that end-of-file mark
  const text = decode(bytes, start).replace(/\x1a$/, '');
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

function decode(bytes: Buffer, start: string): string {
  if (start.startsWith('fffe')) return new TextDecoder('utf-16le').decode(bytes);
  if (start.startsWith('feff')) return new TextDecoder('utf-16be').decode(bytes);
  // Latin-1 keeps distinct keys distinct in any single-byte encoding.
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
}
