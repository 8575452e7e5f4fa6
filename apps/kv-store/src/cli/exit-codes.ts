/** Maps a failed command to its error message and exit code. */
import { type Failure, OutputError, UsageError } from '@ds/internal/command';
import { InputError } from '@ds/internal/records';
import { escapeControls } from '@ds/internal/terminal';
import { KvError } from '../errors.ts';

/** Invalid input; exit code 2. */
export { InputError };

export const EXIT_CODES = `Exit codes:
  0  success
  1  the key was not found, or a condition (--if-version, --if-absent, --if-exists) did not hold
  2  invalid arguments or input
  3  no node responded, or there is no leader; a write may or may not have taken effect
  4  any other error
  130  interrupted`;

const BY_CODE: Partial<Record<KvError['code'], number>> = {
  KV_NOT_FOUND: 1,
  KV_CONFLICT: 1,
  KV_BAD_REQUEST: 2,
  KV_UNAUTHORIZED: 2,
  KV_TOO_LARGE: 2,
  KV_NO_LEADER: 3,
  KV_NOT_LEADER: 3,
  KV_OVERLOADED: 3,
  KV_UNREACHABLE: 3,
  KV_UNCERTAIN: 3,
  KV_TIMED_OUT: 3,
  KV_CLOSED: 3,
};

export function explainCliError(error: unknown): Failure {
  if (error instanceof KvError) {
    const message = `${escapeControls(error.message)} (${error.code})`;
    return { message, exitCode: BY_CODE[error.code] ?? 4 };
  }
  if (error instanceof UsageError) return { exitCode: 2 };
  if (error instanceof InputError) return { message: escapeControls(error.message), exitCode: 2 };
  if (error instanceof OutputError) return { exitCode: 4 };
  const { name, stack } = Object(error) as Error;
  if (name === 'AbortError') return { message: 'interrupted', exitCode: 130 };
  return { message: stack ?? String(error), exitCode: 4 };
}
