/**
 * Explains why `JSON.parse` rejected a file. The file may hold secrets, so no message quotes it,
 * as those of the parser do.
 */

interface Fault {
  readonly index: number;
  readonly problem: string;
}

/** A string, a number, a literal, or any other character that is not JSON's whitespace. */
const TOKEN = /"(?:[^"\\\r\n]|\\.)*"|-?\d[\d.eE+-]*|\b(?:true|false|null)\b|[^\t\n\r ]/gu;
const VALID_TOKEN = /^(?:".|-?\d|true|false|null|[{}[\]:,])/su;
const UNKNOWN = 'check its brackets, commas and colons';

/** Completes a sentence that begins with the file's name. */
export function explainSyntaxError(text: string, error: Error): string {
  if (text.trim() === '') return 'is empty; it must hold a JSON object';
  const fault = faultOf(text, error);
  if (fault === undefined) return `is not valid JSON; ${UNKNOWN}`;
  const lines = text.slice(0, fault.index).split(/\r\n?|\n/);
  const where = `line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
  return `is not valid JSON at ${where}: ${fault.problem}`;
}

/** The cause alone, for a record whose line the caller knows. */
export function syntaxProblem(text: string, error: Error): string {
  return faultOf(text, error)?.problem ?? UNKNOWN;
}

function faultOf(text: string, error: Error): Fault | undefined {
  const [ours, parsers] = [firstBadToken(text), parserFault(text, error)];
  return ours && ours.index <= (parsers?.index ?? text.length) ? ours : parsers;
}

function firstBadToken(text: string): Fault | undefined {
  let previous = { token: '', index: 0 };
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (!VALID_TOKEN.test(token)) {
      // Python writes these unless it is told not to.
      const isNotFinite = /^(NaN|-?Infinity)\b/.test(text.slice(index, index + 10));
      const problem = isNotFinite ? 'JSON has no NaN or Infinity; write null' : problemWith(token);
      return { index, problem };
    }
    if (previous.token === ',' && (token === '}' || token === ']')) {
      return { index: previous.index, problem: 'JSON allows no trailing comma; remove it' };
    }
    if (/^(?:[:,][:,}\]]|\[[:,}])$/.test(previous.token + token)) {
      return { index, problem: 'a value is missing' };
    }
    previous = { token, index };
  }
  return undefined;
}

function problemWith(character: string): string {
  if (character === '/' || character === '#') return 'JSON allows no comments; remove it';
  if (character === '"') return 'the string has no closing quote on its line';
  if (character === '`') return 'JSON has no backticks; remove any Markdown fence';
  if (character === '\0') return 'it has a zero byte; save the file as UTF-8';
  if (/[ -~]/.test(character)) return 'text must be in double quotes';
  const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
  return `the character U+${code} is outside a string; use plain spaces and straight quotes`;
}

/** The messages of V8 that have a position are the ones that do not quote the text. */
function parserFault(text: string, { message }: Error): Fault | undefined {
  const [, cause, position] = /^([^"]+?)(?: in JSON)? at position (\d+)/.exec(message) ?? [];
  const index = message.startsWith('Unexpected end') ? text.length : Number(position);
  if (index >= text.length) {
    return { index: text.trimEnd().length, problem: 'it ends too early; complete it' };
  }
  if (cause === undefined) return undefined;
  if (cause.includes('escape')) return { index, problem: 'a backslash must be doubled' };
  return { index, problem: cause[0]!.toLowerCase() + cause.slice(1) };
}
