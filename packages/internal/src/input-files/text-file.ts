/**
 * Turns the bytes of a user's file into text. The encoding is UTF-8 unless the user names another:
 * it is never guessed. A byte order mark is dropped, and invalid bytes are rejected, not replaced.
 */
import type { Validator } from '../arguments/check.ts';
import { validator } from '../arguments/validators.ts';
import { InputError } from './input-error.ts';
import { containerOf, SIGNATURE_BYTES } from './signatures.ts';

export interface DecodingOptions {
  /** Identifies the input in error messages. @default 'the file' */
  readonly name?: string;
  /** A label that `TextDecoder` knows. @default 'utf-8' */
  readonly encoding?: string | undefined;
  /** How the user names an encoding, such as `--encoding`. Absent if the file must be UTF-8. */
  readonly option?: string;
}

/**
 * No text begins with these. UTF-16 decodes without an error as UTF-8 or as a single-byte encoding,
 * but has zero bytes, and in the wrong byte order its byte order mark becomes U+FFFE.
 */
const NOT_TEXT = /[\0\ufffe]/;
const CHECKED_CHARACTERS = 10;

export const ENCODING: Validator<string> = /* @__PURE__ */ validator(
  'an encoding such as windows-1252, utf-16le or shift_jis',
  (value) => {
    try {
      return typeof value === 'string' && encodingOf(value) !== '';
    } catch {
      return false;
    }
  },
);

/** The standard name for a label, such as 'utf-8' for 'UTF8'. */
export function encodingOf(label = 'utf-8'): string {
  return new TextDecoder(label, { ignoreBOM: false }).encoding;
}

/** Decodes one file, a chunk at a time. Both methods throw {@link InputError} with the line. */
export class FileDecoder {
  readonly #options: DecodingOptions;
  readonly #decoder: InstanceType<typeof TextDecoder>;
  /** The first bytes, by which an error names a compressed or binary file. */
  readonly #head: number[] = [];
  #characters = 0;
  #line = 1;

  constructor(options: DecodingOptions = {}) {
    this.#options = options;
    this.#decoder = new TextDecoder(options.encoding, { fatal: true, ignoreBOM: false });
  }

  write(bytes: Uint8Array): string {
    this.#head.push(...bytes.subarray(0, SIGNATURE_BYTES - this.#head.length));
    return this.#decode(bytes, { stream: true });
  }

  /** Rejects a file that ends inside a character. */
  end(): string {
    return this.#decode(new Uint8Array(), { stream: false });
  }

  #decode(bytes: Uint8Array, options: { readonly stream: boolean }): string {
    let text: string;
    try {
      text = this.#decoder.decode(bytes, options);
    } catch {
      throw this.#invalid(this.#line + countLineFeeds(this.#validStart(bytes)));
    }

    const start = text.slice(0, Math.max(0, CHECKED_CHARACTERS - this.#characters));
    if (NOT_TEXT.test(start)) throw this.#invalid(1);
    this.#characters += text.length;
    this.#line += countLineFeeds(text);
    return text;
  }

  /** The text before the first invalid byte, whose position the decoder does not report. */
  #validStart(bytes: Uint8Array): string {
    const replaced = new TextDecoder(this.#decoder.encoding, { ignoreBOM: false }).decode(bytes);
    // A later chunk may begin inside a character, which also decodes to U+FFFD here.
    const text = this.#characters === 0 ? replaced : replaced.replace(/^\ufffd+/, '');
    return text.slice(0, Math.max(0, text.indexOf('\ufffd')));
  }

  #invalid(line: number): InputError {
    const { name = 'the file', option } = this.#options;
    const container = containerOf(Uint8Array.from(this.#head));
    if (container !== undefined) {
      return new InputError(
        `${name} is ${container.words}, not text: unpack it, or export it as text`,
      );
    }

    const encoding = this.#decoder.encoding.toUpperCase();
    const remedy =
      option && `, or name its encoding with ${option}, such as windows-1252 or utf-16le`;
    return new InputError(
      `line ${line} of ${name} is not valid ${encoding} text: save it as UTF-8${remedy ?? ''}`,
    );
  }
}

/** Decodes a whole file. @throws {InputError} */
export function decodeTextFile(bytes: Uint8Array, options?: DecodingOptions): string {
  const decoder = new FileDecoder(options);
  return decoder.write(bytes) + decoder.end();
}

function countLineFeeds(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count += 1;
  return count;
}
