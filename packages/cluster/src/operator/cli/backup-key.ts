/** The `--key-file` option of the commands that write or read a backup. */
import { invalid } from './failure.ts';
import { readSecrets, secretsOf } from './session.ts';

export interface KeyFileOption {
  readonly keyFile?: string;
}

export const KEY_FILE: readonly [flags: string, description: string] = [
  '--key-file <file>',
  'holds the secret of an encrypted backup',
];

export function backupKeyOf({ keyFile }: KeyFileOption): string | undefined {
  if (keyFile === undefined) return undefined;
  const [secret = '', ...others] = secretsOf(readSecrets('--key-file', keyFile));
  if (secret.length >= 32 && others.length === 0) return secret;
  throw invalid(
    `--key-file: '${keyFile}' must hold one secret of at least 32 characters: openssl rand -hex 32`,
  );
}
