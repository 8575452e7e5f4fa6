/**
 * Streams the objects of JSON lines or of a JSON array.
 *
 * This file only finds the boundaries of records and fields; `JSON.parse` validates them.
 * Invariant: numbers keep their source text, because a double would round a 19-digit id.
 */

import { InputError } from '../input-files/input-error.ts';
import { syntaxProblem } from '../json/json-syntax.ts';
import type { DataRecord, Field } from './records.ts';

/** Fits the largest entry of `scan --json`: 1 MiB in which each byte is a six-character escape. */
const MAX_RECORD_CHARACTERS = 8 * 1024 * 1024;

export async function* readJsonRecords(text: AsyncIterable<string>): AsyncGenerator<DataRecord> {
  const splitter = new ObjectSplitter();
  for await (const chunk of text) yield* splitter.push(chunk);
  splitter.end();
}

class ObjectSplitter {
  #line = 1;
  #previous = '';
  #isInArray = false;
  #isInString = false;
  #isEscaped = false;
  /** The number of open braces; 0 between records. */
  #depth = 0;
  #number = 0;
  #startLine = 1;
  /** The part of the current record that earlier chunks contained. */
  #source = '';

  *push(chunk: string): Generator<DataRecord> {
    let start = 0;
    for (let at = 0; at < chunk.length; at += 1) {
      const character = chunk[at]!;
      if (character === '\r' || (character === '\n' && this.#previous !== '\r')) this.#line += 1;
      this.#previous = character;
      if (this.#depth === 0) {
        this.#betweenRecords(character);
        start = at;
      } else if (this.#isInString) {
        if (character === '\n') throw this.#error('is not JSON: a string has no closing quote');
        this.#isInString = this.#isEscaped || character !== '"';
        this.#isEscaped = !this.#isEscaped && character === '\\';
      } else if (character === '"') this.#isInString = true;
      else if (character === '{') this.#depth += 1;
      else if (character === '}' && --this.#depth === 0) {
        this.#append(chunk.slice(start, at + 1));
        yield this.#record();
      }
    }
    if (this.#depth > 0) this.#append(chunk.slice(start));
  }

  end(): void {
    if (this.#depth > 0) throw this.#error('is not JSON: the object has no closing brace');
    if (this.#isInArray) {
      throw new InputError(`line ${this.#line}: the array has no closing bracket`);
    }
  }

  #betweenRecords(character: string): void {
    if (character.trim() === '' || character === ',') return;
    if (character === (this.#isInArray ? ']' : '[')) {
      this.#isInArray = !this.#isInArray;
      return;
    }
    this.#number += 1;
    this.#startLine = this.#line;
    if (character !== '{') throw this.#error(`is not a JSON object: it starts with '${character}'`);
    this.#depth = 1;
    this.#source = '';
  }

  #append(text: string): void {
    this.#source += text;
    if (this.#source.length <= MAX_RECORD_CHARACTERS) return;
    throw this.#error(
      `exceeds ${MAX_RECORD_CHARACTERS} characters: check for a missing closing brace`,
    );
  }

  #record(): DataRecord {
    try {
      JSON.parse(this.#source);
    } catch (error) {
      throw this.#error(`is not JSON: ${syntaxProblem(error as Error)}`);
    }
    const json = compact(this.#source);
    return { line: this.#startLine, fields: fieldsOf(json), json };
  }

  #error(problem: string): InputError {
    return new InputError(`line ${this.#startLine}: record ${this.#number} ${problem}`);
  }
}

/** Removes the whitespace of valid JSON, and escapes its strings as `JSON.stringify` does. */
function compact(source: string): string {
  return source.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\s+/gs, (token) => {
    if (token[0] !== '"') return '';
    return token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token;
  });
}

/** The members of a valid, compact JSON object. */
function fieldsOf(json: string): [string, Field][] {
  const fields: [string, Field][] = [];
  let depth = 0;
  let start = 1;
  let name: string | undefined;
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]:,]/gs)) {
    if (depth === 1 && (token === ':' || token === ',' || token === '}')) {
      const text = json.slice(start, index);
      start = index + 1;
      if (token === ':') name = JSON.parse(text) as string;
      else if (name !== undefined) {
        fields.push([name, text[0] === '"' ? (JSON.parse(text) as string) : { json: text }]);
      }
    }
    if (token === '{' || token === '[') depth += 1;
    else if (token === '}' || token === ']') depth -= 1;
  }
  return fields;
}
