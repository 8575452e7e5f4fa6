import { readFileSync } from 'node:fs';
import { decodeTextFile, explainSyntaxError, parseExactJson } from '@ds/internal';

/**
 * Reads a JSON file in UTF-8. A repeated field is rejected, because one of them would be ignored.
 * @throws {Error} with the cause, and the line or the field
 */
export function readJsonFile(file: string): unknown {
  const text = decodeTextFile(readFileSync(file));
  try {
    return parseExactJson(text, { keepsNegativeZero: true });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // The runtime's error is not kept as the cause, because it may quote a secret.
    throw new SyntaxError(`the file ${explainSyntaxError(text, error)}`);
  }
}
