/** Reads a JSON file as editors and shells save it: UTF-8 or UTF-16, with or without a BOM. */
import { readFileSync } from 'node:fs';

/** @throws {Error} with the cause and, where possible, the line */
export function readJsonFile(file: string): unknown {
  const text = decode(readFileSync(file));
  if (text.trim() === '') throw new SyntaxError('the file is empty');
  checkTokens(text);
  try {
    return JSON.parse(text);
  } catch (cause) {
    const { message } = cause as Error;
    const position = /at position (\d+)/.exec(message)?.[1];
    const where = position === undefined ? '' : `line ${lineAt(text, Number(position))}: `;
    throw new SyntaxError(`${where}invalid JSON: ${message}`, { cause });
  }
}

function decode(bytes: Buffer): string {
  const [first, second] = bytes;
  if (first === 0x1f && second === 0x8b) {
    throw new SyntaxError('the file is compressed with gzip; decompress it');
  }
  // JSON starts with an ASCII character, so a zero byte reveals UTF-16 without a BOM.
  let encoding = 'utf-8';
  if (first === 0xff || second === 0) encoding = 'utf-16le';
  if (first === 0xfe || first === 0) encoding = 'utf-16be';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new SyntaxError(`the file is not valid ${encoding}; save it as UTF-8`, { cause });
  }
}

/** A string with an optional colon, a brace, a comment, a trailing comma, a word, or other text. */
const TOKEN =
  /("(?:[^"\\\n]|\\.)*")(\s*:)?|[{}]|\/[/*]|,(?=\s*[}\]])|\b[a-z]\w*|[`']+|[^\t\n\r -~]/giu;
const LITERALS = new Set(['true', 'false', 'null']);

/** Finds mistakes that `JSON.parse` reports obscurely, and duplicate names, which it ignores. */
function checkTokens(text: string): void {
  const objects: Set<string>[] = [];
  for (const { 0: token, 1: string, 2: colon, index } of text.matchAll(TOKEN)) {
    const fail = (problem: string): never => {
      throw new SyntaxError(`line ${lineAt(text, index)}: ${problem}`);
    };
    if (string !== undefined) {
      if (colon === undefined) continue;
      if (objects.at(-1)?.has(string)) fail(`${string} appears twice; remove or rename one`);
      objects.at(-1)?.add(string);
    } else if (token === '{') objects.push(new Set());
    else if (token === '}') objects.pop();
    else if (token === ',') fail('JSON allows no trailing comma; remove it');
    else if (token.startsWith('/')) fail('JSON allows no comments');
    else if (LITERALS.has(token)) continue;
    else if (/^[ -~]/.test(token)) fail(`${token} is not JSON; text must be in double quotes`);
    else {
      const code = token.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
      fail(`the character U+${code} is outside a string; use plain spaces and straight quotes`);
    }
  }
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split(/\r\n?|\n/).length;
}
