/**
 * Known answers are stored outside the repository. If absent, tests skip, or fail with `CI=true`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { isDataRequired } from '@ds/internal/outside-data';
import { it } from 'vitest';

const FOLDER =
  process.env.DS_DATA ?? fileURLToPath(new URL('../../../../../shared/data', import.meta.url));

export function knownAnswers(file: string, check: (text: string) => void): void {
  const path = `${FOLDER}/hashing/${file}`;
  it.runIf(existsSync(path) || isDataRequired)(`each row of ${file}`, () => {
    const bytes = readFileSync(path);
    check((file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString());
  });
}
