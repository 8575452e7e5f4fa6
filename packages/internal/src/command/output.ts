/** Results go to standard output; warnings and progress to standard error. */
import { fstatSync, fsyncSync, writeFileSync } from 'node:fs';
import { escapeControls } from '../terminal.ts';

const STDOUT = 1;
const TERMINAL_EVERY_MS = 100;
const LOG_EVERY_MS = 5_000;

/** Standard output could not be written. With `OUTPUT_CLOSED`, its reader has exited early. */
export class OutputError extends Error {
  override readonly name = 'OutputError';
  readonly code: 'OUTPUT_CLOSED' | 'OUTPUT_FAILED';

  constructor(code: OutputError['code'], cause: Error) {
    super(`cannot write the output: ${cause.message}`, { cause });
    this.code = code;
  }
}

/** Resolves when standard output has accepted the data, so a slow reader applies backpressure. */
export function writeOut(data: string | Uint8Array): Promise<void> {
  return write(data, 'OUTPUT_CLOSED');
}

/** Like `writeOut`, for data that is useless in part, such as a backup: a closed pipe is a failure. */
export function writeAll(data: string | Uint8Array): Promise<void> {
  return write(data, 'OUTPUT_FAILED');
}

/** Makes an export or backup durable. A network file system may report a full disk only now. */
export function syncOutput(): void {
  try {
    if (isRedirectedToFile()) fsyncSync(STDOUT);
  } catch (cause) {
    // Some file systems cannot sync at all, which says nothing about the writes.
    if (['EINVAL', 'ENOTSUP'].includes((cause as NodeJS.ErrnoException).code ?? '')) return;
    throw new OutputError('OUTPUT_FAILED', cause as Error);
  }
}

async function write(data: string | Uint8Array, whenClosed: OutputError['code']): Promise<void> {
  try {
    // `process.stdout` takes a short write to a file, as on a full disk, for a success.
    if (isRedirectedToFile()) writeFileSync(STDOUT, data);
    else await writeToStream(data);
  } catch (error) {
    const cause = error as NodeJS.ErrnoException;
    throw new OutputError(cause.code === 'EPIPE' ? whenClosed : 'OUTPUT_FAILED', cause);
  }
}

function isRedirectedToFile(): boolean {
  // A worker thread's output has no descriptor, and goes to its parent.
  return process.stdout.fd === STDOUT && fstatSync(STDOUT).isFile();
}

function writeToStream(data: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });
}

/** Prints one line to standard error. */
export function note(text: string): void {
  process.stderr.write(`${escapeControls(text)}\n`);
}

/** Aligns the cells of `rows`, and returns one line for each row. */
export function columns(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, row[column]!.length), 0),
  );
  const padded = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)));
  return padded.map((row) => row.join('  ').trimEnd());
}

/** One line that is rewritten on a terminal, and otherwise repeated every few seconds. */
export class Progress implements Disposable {
  #shownAtMs: number;
  #isOpen = false;

  /** With `isDelayed`, work that ends within the first interval shows no progress. */
  constructor({ isDelayed }: { readonly isDelayed?: boolean } = {}) {
    this.#shownAtMs = isDelayed ? performance.now() : Number.NEGATIVE_INFINITY;
  }

  show(text: string): void {
    const { isTTY, columns } = process.stderr;
    const now = performance.now();
    if (now - this.#shownAtMs < (isTTY ? TERMINAL_EVERY_MS : LOG_EVERY_MS)) return;
    this.#shownAtMs = now;
    this.#isOpen = isTTY;
    if (!isTTY) note(text);
    else process.stderr.write(`\r${escapeControls(text).slice(0, (columns || 80) - 1)}\u001b[K`);
  }

  clear(): void {
    if (this.#isOpen) process.stderr.write('\r\u001b[K');
    this.#isOpen = false;
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}
