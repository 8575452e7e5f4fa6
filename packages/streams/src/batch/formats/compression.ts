/** Decompresses text inputs, and compresses text output, as streams. */
import { pipeline, Readable, type Transform } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import { containerOf, InputError } from '@ds/internal/records';
import { unzstd, ZstandardError } from './zstandard.ts';

type Bytes = AsyncIterable<Uint8Array>;

/** Recognises gzip and Zstandard by their first bytes, whatever the file's name. */
export async function* decompressed(bytes: Bytes): Bytes {
  const chunks = bytes[Symbol.asyncIterator]();
  const first = await chunks.next();
  if (first.done) return;
  const all = (async function* (): Bytes {
    yield first.value;
    yield* { [Symbol.asyncIterator]: () => chunks };
  })();
  const codec = containerOf(first.value)?.name;
  yield* codec === 'gzip' ? gunzipped(all) : codec === 'zstd' ? fromZstandard(all) : all;
}

export function gzipped(bytes: Bytes): Bytes {
  return through(bytes, createGzip());
}

async function* through(bytes: Bytes, transform: Transform): Bytes {
  // A failure of either stream destroys the transform, whose iterator then throws it.
  yield* pipeline(Readable.from(bytes, { highWaterMark: 1 }), transform, () => {});
}

function corrupt(codec: string, error: unknown): InputError {
  return new InputError(
    `its ${codec} compression is damaged or truncated (${(error as Error).message}): ` +
      'restore the file, or export it again',
  );
}

async function* gunzipped(bytes: Bytes): Bytes {
  try {
    yield* through(bytes, createGunzip({ chunkSize: 64 * 1024 }));
  } catch (error) {
    const isOfZlib = String((error as { code?: unknown }).code).startsWith('Z_');
    throw isOfZlib ? corrupt('gzip', error) : error;
  }
}

async function* fromZstandard(bytes: Bytes): Bytes {
  try {
    yield* unzstd(bytes);
  } catch (error) {
    throw error instanceof ZstandardError ? corrupt('Zstandard', error) : error;
  }
}
