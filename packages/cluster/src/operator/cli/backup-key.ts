/** The `--key-file` option of the commands that write or read a backup. */
import type { BackupKeyOptions } from '../backup/envelope.ts';
import { invalid } from './exit-codes.ts';
import { readSecrets, secretsOf } from './session.ts';

export interface KeyFileOption {
  readonly keyFile?: string;
}

export const KEY_FILE: readonly [flags: string, description: string] = [
  '--key-file <file>',
  'holds the secret of an encrypted backup',
];

/**
 * The whole text of the file, as a program would pass it. A reader also tries it without the white
 * space around it.
 */
export function backupKeyOf({ keyFile }: KeyFileOption): string | undefined {
  if (keyFile === undefined) return undefined;
  const text = readSecrets('--key-file', keyFile);
  const [secret = '', ...others] = secretsOf(text);
  if (secret.length >= 32 && others.length === 0) return text;
  throw invalid(
    `--key-file: '${keyFile}' must hold one secret of at least 32 characters: openssl rand -hex 32`,
  );
}

/** The key as an option of the calls that read a backup. */
export function backupKeyOptionOf(options: KeyFileOption): BackupKeyOptions {
  const encryptionKey = backupKeyOf(options);
  return encryptionKey === undefined ? {} : { encryptionKey };
}
