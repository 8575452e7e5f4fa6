/**
 * The envelope that compresses or encrypts a backup (docs/format.md).
 *
 * The backup is cut into blocks. Each is deflated, and then sealed with AES-256-GCM. The nonce holds
 * the block's number and whether it is the last, so a block that is dropped, repeated or moved fails
 * authentication, and so does a truncated file. This is the STREAM construction of Hoang,
 * Reyhanitabar, Rogaway and Vizár (2015).
 *
 * Each file has its own key, derived from the secret and a header with a random salt. So no nonce
 * repeats under a key, and the header is authenticated too.
 *
 * Invariant: a reader that has a secret yields only authenticated bytes. Cost: one block in memory.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { type Bytes, Input, invalid, viewOf } from '../../member/state-backup/framing.ts';

/** For the calls that read a backup. */
export interface BackupKeyOptions {
  /** The secret that the backup was encrypted with. A backup that is not encrypted is then rejected. */
  readonly encryptionKey?: string;
}

export interface EnvelopeOptions extends BackupKeyOptions {
  readonly compress?: boolean | undefined;
}

const MAGIC = Buffer.from('DSENVELO');
const VERSION = 1;
const [COMPRESSED, ENCRYPTED] = [1, 2];
const HEADER_BYTES = 16;
const SALT_BYTES = 32;
const CHECK_BYTES = 16;
const TAG_BYTES = 16;
/** Deflating a block takes a few milliseconds. */
const BLOCK_BYTES = 2 ** 16;
/** Deflate can enlarge random data slightly. */
const MAX_STORED_BYTES = BLOCK_BYTES + 1_024;
/** The bit of a block's length field that marks the last block. */
const LAST = 2 ** 31;
const MIN_SECRET_LENGTH = 32;

/** Checks the secret without quoting it in the error. */
export function checkSecret(who: string, secret: unknown): string | undefined {
  if (secret === undefined) return undefined;
  if (typeof secret === 'string' && secret.length >= MIN_SECRET_LENGTH) return secret;
  const Type = typeof secret === 'string' ? RangeError : TypeError;
  throw new Type(
    `${who}: encryptionKey must be a random string of at least ${MIN_SECRET_LENGTH} characters: openssl rand -hex 32`,
  );
}

/** Wraps a backup, or passes it on if neither option is set. */
export async function* seal(
  backup: Bytes,
  { compress, encryptionKey }: EnvelopeOptions,
): AsyncGenerator<Uint8Array> {
  const isEncrypted = encryptionKey !== undefined;
  if (!compress && !isEncrypted) return yield* backup;
  let header = Buffer.alloc(HEADER_BYTES);
  header.set(MAGIC);
  header.writeUInt32BE(VERSION, 8);
  header.writeUInt32BE((compress ? COMPRESSED : 0) | (isEncrypted ? ENCRYPTED : 0), 12);
  if (isEncrypted) header = Buffer.concat([header, randomBytes(SALT_BYTES)]);
  const keys = isEncrypted ? keysOf(encryptionKey, header) : undefined;
  const input = new Input(backup);
  try {
    for (let number = 0, isLast = false; !isLast; number += 1) {
      let block = await input.upTo(BLOCK_BYTES);
      // Only now, so that a backup that cannot start yields no bytes.
      if (number === 0) yield keys ? Buffer.concat([header, keys.check]) : header;
      isLast = block.length < BLOCK_BYTES;
      if (compress) block = deflateRawSync(block);
      if (keys) {
        const cipher = createCipheriv('aes-256-gcm', keys.key, nonceOf(number, isLast));
        block = Buffer.concat([cipher.update(block), cipher.final(), cipher.getAuthTag()]);
      }
      const framed = new Uint8Array(4 + block.length);
      viewOf(framed).setUint32(0, block.length + (isLast ? LAST : 0));
      framed.set(block, 4);
      yield framed;
    }
  } finally {
    await input.close();
  }
}

/**
 * Yields the backup inside an envelope, or the bytes themselves if they have none.
 * @throws {ClusterError} `CLUSTER_INVALID_BACKUP`
 */
export async function* unseal(source: Bytes, secret?: string): AsyncGenerator<Uint8Array> {
  const input = new Input(source);
  try {
    const magic = await input.upTo(MAGIC.length);
    if (!MAGIC.equals(magic)) {
      if (secret !== undefined) throw notEncrypted();
      yield magic;
      return yield* input.rest();
    }
    const { isCompressed, key } = await readHeader(input, secret);
    for (let number = 0, isLast = false; !isLast; number += 1) {
      const corrupt = corruptAt(input.offset);
      const field = viewOf(await input.take(4)).getUint32(0);
      isLast = field >= LAST;
      if (field % LAST > MAX_STORED_BYTES) throw corrupt();
      let block = await input.take(field % LAST);
      try {
        if (key) block = decrypt(block, key, nonceOf(number, isLast));
        if (isCompressed) block = inflateRawSync(block, { maxOutputLength: BLOCK_BYTES });
      } catch (cause) {
        throw corrupt(cause);
      }
      yield block;
    }
    if ((await input.upTo(1)).length > 0) throw invalid('is corrupt, bytes follow its end');
  } finally {
    await input.close();
  }
}

async function readHeader(
  input: Input,
  secret: string | undefined,
): Promise<{ isCompressed: boolean; key?: Buffer }> {
  const fields = await input.take(HEADER_BYTES - MAGIC.length);
  const [version, flags] = [viewOf(fields).getUint32(0), viewOf(fields).getUint32(4)];
  if (version !== VERSION || flags === 0 || flags > (COMPRESSED | ENCRYPTED)) {
    throw invalid(
      `has an envelope of format ${version} with flags ${flags}, which is not supported`,
      'restore it with the version of @ds/cluster that wrote it',
    );
  }
  const isCompressed = (flags & COMPRESSED) !== 0;
  if ((flags & ENCRYPTED) === 0) {
    if (secret !== undefined) throw notEncrypted();
    return { isCompressed };
  }
  if (secret === undefined) throw invalid('is encrypted', 'pass --key-file, or encryptionKey');
  const header = Buffer.concat([MAGIC, fields, await input.take(SALT_BYTES)]);
  const storedCheck = await input.take(CHECK_BYTES);
  for (const spelling of spellingsOf(secret)) {
    const { key, check } = keysOf(spelling, header);
    if (check.equals(storedCheck)) return { isCompressed, key };
  }
  throw invalid('was encrypted with another key, or its header is corrupt', 'pass its own key');
}

/**
 * A key file usually ends in a line break, and on Windows it may begin with a byte order mark. The
 * command removes both, and a program that passes the file's text does not. Either may have written
 * the backup.
 */
function spellingsOf(secret: string): Set<string> {
  const bare = secret.trim();
  const ended = ['', '\n', '\r\n'].map((ending) => bare + ending);
  return new Set([secret, ...ended, ...[secret, ...ended].map((text) => `\ufeff${text}`)]);
}

/** The check is stored, and tells a wrong secret from a corrupt block. */
function keysOf(secret: string, header: Uint8Array): { key: Buffer; check: Buffer } {
  const derived = createHmac('sha512', secret).update(header).digest();
  return { key: derived.subarray(0, 32), check: derived.subarray(32, 32 + CHECK_BYTES) };
}

function nonceOf(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(number, 5, 6);
  nonce[11] = Number(isLast);
  return nonce;
}

function decrypt(block: Uint8Array, key: Buffer, nonce: Buffer): Buffer {
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(block.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(block.subarray(0, -TAG_BYTES)), decipher.final()]);
}

function corruptAt(offset: number): (cause?: unknown) => Error {
  return (cause) => invalid(`is corrupt in the block at byte ${offset}`, undefined, cause);
}

/** Otherwise a forged backup without encryption would be accepted in place of the real one. */
function notEncrypted(): Error {
  return invalid(
    'is not encrypted, although a key was given',
    'omit the key if you trust the file',
  );
}
