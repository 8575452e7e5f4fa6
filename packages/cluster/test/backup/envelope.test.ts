import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seal, unseal } from '../../src/operator/backup/envelope.ts';
import { verifyBackup } from '../../src/operator/backup/verify-backup.ts';
import { collect } from './contents.ts';

const golden = (name: string): Buffer => readFileSync(join(import.meta.dirname, '../golden', name));
const whole = async (chunks: AsyncIterable<Uint8Array>) => Buffer.concat(await collect(chunks));
const encryptionKey = 'the secret of the golden envelope';
const INVALID = { code: 'CLUSTER_INVALID_BACKUP' };
/** It does not compress. */
const noise = (outputLength: number): Buffer => createHash('shake128', { outputLength }).digest();

it('opens the golden file in chunks of any size', async () => {
  const file = golden('envelope-1.backup');
  for (const chunks of [[file], [...file].map((byte) => Uint8Array.of(byte))]) {
    expect(await whole(unseal(chunks, encryptionKey))).toEqual(golden('stores-1.backup'));
  }
});

it('returns what was sealed, at every length around a block', async () => {
  const length = fc.constantFrom(9, 2 ** 16 - 1, 2 ** 16, 2 ** 16 + 1, 2 ** 17);
  const property = fc.property(
    length,
    fc.boolean(),
    fc.boolean(),
    async (bytes, compress, hasKey) => {
      const key = hasKey ? encryptionKey : undefined;
      const sealed = seal([noise(bytes)], { compress, ...(hasKey && { encryptionKey }) });
      expect((await whole(unseal(sealed, key))).equals(noise(bytes))).toBe(true);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 30 });
});

it('opens a backup with its key file, whether or not either side has trimmed the text', async () => {
  const texts = ['', '\n', '\r\n'].map((end) => encryptionKey + end);
  for (const written of [...texts, `\ufeff${encryptionKey}\r\n`]) {
    const sealed = await whole(seal([noise(9)], { encryptionKey: written }));
    for (const key of texts) expect(await whole(unseal([sealed], key))).toEqual(noise(9));
    await expect(whole(unseal([sealed], `${encryptionKey}!`))).rejects.toMatchObject(INVALID);
  }
});

it('compresses, and encrypts the same backup differently each time', async () => {
  const plain = Buffer.alloc(100_000, 'orders');
  expect((await whole(seal([plain], { compress: true }))).length).toBeLessThan(1_000);
  const [first, second] = await Promise.all(
    [1, 2].map(() => whole(seal([plain], { encryptionKey }))),
  );
  expect(first!.includes('orders')).toBe(false);
  expect(first!.subarray(100, 132)).not.toEqual(second!.subarray(100, 132));
});

it('rejects every truncation, a changed bit in any byte, and trailing bytes', async () => {
  const file = golden('envelope-1.backup');
  const damaged: Uint8Array[] = [Buffer.concat([file, Buffer.of(0)])];
  for (let at = 0; at < file.length; at += 1) {
    damaged.push(
      file.subarray(0, at),
      file.map((byte, i) => (i === at ? byte ^ (1 << (at % 8)) : byte)),
    );
  }
  for (const bytes of damaged) {
    await expect(whole(unseal([bytes], encryptionKey))).rejects.toMatchObject(INVALID);
  }
});

it('rejects encrypted blocks that are missing, repeated or reordered', async () => {
  const [header, a, b, last] = await collect(seal([noise(2 ** 17)], { encryptionKey }));
  for (const blocks of [
    [a, last],
    [a, b],
    [a, a, b, last],
    [b, a, last],
  ]) {
    const chunks = [header, ...blocks] as Uint8Array[];
    await expect(whole(unseal(chunks, encryptionKey))).rejects.toMatchObject(INVALID);
  }
});

it('says what is wrong with the key, and never quotes it', async () => {
  const [file, plain] = [golden('envelope-1.backup'), golden('stores-1.backup')];
  await expect(verifyBackup([file])).rejects.toThrow('is encrypted');
  await expect(verifyBackup([file], { encryptionKey: 'k'.repeat(32) })).rejects.toThrow(
    'another key',
  );
  for (const other of [[plain], seal([plain], { compress: true })]) {
    await expect(verifyBackup(other, { encryptionKey })).rejects.toThrow('is not encrypted');
  }
  await expect(verifyBackup([file], { encryptionKey: 'hunter2' })).rejects.toThrow(
    /^(?!.*hunter2).*32/,
  );
});
