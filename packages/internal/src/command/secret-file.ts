/** Keeps a secret out of errors when it is passed where the path of its file belongs. */
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/** The shortest secret that any command accepts. Base64 may also divide it by slashes. */
const MIN_SECRET_LENGTH = 16;

/** The problem with `path` if it names no file and may be the secret itself. It does not quote it. */
export function whyNoSecretFile(path: string): string | undefined {
  const isName = basename(path).length < MIN_SECRET_LENGTH && existsSync(dirname(path));
  if (isName || existsSync(path)) return undefined;
  return 'ENOENT: no such file; pass the path of a file, not the secret';
}
