/**
 * A stored format has two halves. `write` runs once, on the code of a release, and produces golden
 * files and the records that the release reads from them. `check` runs in every test run, on the
 * current code: it compares every record, writes once more, reopens and compares again.
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Clock, systemClock } from '@ds/clock';

export interface Format<Context = unknown> {
  /** The name of its directory in the pack of a release. */
  readonly name: string;
  /** Fills an empty directory and returns its records as JSON. */
  write(directory: string, context: Context): Promise<unknown>;
  /** Modifies `directory`, which must be a copy. */
  check(directory: string, records: unknown, context: Context): Promise<void>;
}

export interface Closeable {
  close(): unknown;
}

export interface FormatDefinition<Store extends Closeable, Records, Context> {
  readonly name: string;
  open(directory: string, context: Context): Store | Promise<Store>;
  fill(store: Store): unknown;
  /** Must keep the shape of its result: earlier releases have recorded it. */
  read(store: Store): Records | Promise<Records>;
  /** Writes once more, and returns what `read` must find after reopening. */
  update(store: Store, before: Records): Records | Promise<Records>;
  /** Captures the files before `close`, as a killed process leaves them. */
  readonly crash?: boolean;
}

export function defineFormat<Store extends Closeable, Records, Context = unknown>(
  definition: FormatDefinition<Store, Records, Context>,
): Format<Context> {
  const { name, open, fill, read, update, crash } = definition;
  return {
    name,
    async write(directory, context) {
      const scratch = `${directory}.scratch`;
      await withOpen(open(directory, context), async (store) => {
        await fill(store);
        if (crash) cpSync(directory, scratch, { recursive: true, filter: isNotLock });
      });
      if (crash) {
        rmSync(directory, { recursive: true });
        cpSync(scratch, directory, { recursive: true });
      } else cpSync(directory, scratch, { recursive: true });
      // Opening may modify the files, so the records are read from a copy.
      return json(await withOpen(open(scratch, context), read));
    },
    async check(directory, records, context) {
      const updated = await withOpen(open(directory, context), async (store) => {
        assert.deepEqual(json(await read(store)), records);
        return json(await update(store, structuredClone(records) as Records));
      });
      assert.notDeepEqual(updated, records, 'the update must change a record');
      assert.deepEqual(json(await withOpen(open(directory, context), read)), updated);
    },
  };
}

/** A held lock names a process on the writer's host; it has a golden of its own. */
export function isNotLock(path: string): boolean {
  return !/(^|[-.])lock$/i.test(basename(path));
}

export async function withOpen<Store extends Closeable, Result>(
  opening: Store | Promise<Store>,
  use: (store: Store) => Result | Promise<Result>,
): Promise<Result> {
  const store = await opening;
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

/** Closes the parts in the given order. */
export function closing(...parts: readonly Closeable[]): () => Promise<void> {
  return async () => {
    for (const part of parts) await part.close();
  };
}

/** For formats that are byte strings, which the application stores itself. */
export class Files {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  has(name: string): boolean {
    return existsSync(join(this.#directory, name));
  }

  get(name: string): Uint8Array {
    return new Uint8Array(readFileSync(join(this.#directory, name)));
  }

  set(name: string, content: Uint8Array | string): void {
    writeFileSync(join(this.#directory, name), content);
  }

  getJson<Value>(name: string): Value {
    return JSON.parse(text(this.get(name)));
  }

  setJson(name: string, value: unknown): void {
    this.set(name, `${JSON.stringify(value, null, 1)}\n`);
  }

  close(): void {}
}

export const openFiles = (directory: string): Files => new Files(directory);

/** A value as JSON holds it, with bytes, maps and sets spelled out. */
export function json<Value>(value: Value): Value {
  return JSON.parse(
    JSON.stringify(value, (_, inner) => {
      if (inner instanceof Uint8Array) return { hex: hex(inner) };
      if (inner instanceof Map) return Object.fromEntries(inner);
      return inner instanceof Set ? [...inner].sort() : inner;
    }),
  );
}

export const bytes = (value: string): Uint8Array => new TextEncoder().encode(value);
export const text = (value: Uint8Array): string => new TextDecoder().decode(value);
export const hex = (value: Uint8Array): string => Buffer.from(value).toString('hex');
export const fromHex = (value: string): Uint8Array => new Uint8Array(Buffer.from(value, 'hex'));

export const DAY_MS = 86_400_000;
export const CENTURY_MS: number = 36_500 * DAY_MS;
export const EPOCH_MS: number = Date.UTC(2026, 5, 15);

/** Real timers with a wall time that starts at `wallMs`, so that no golden record expires. */
export function clockFrom(wallMs: number = EPOCH_MS): Clock {
  const startMs = systemClock.monotonic();
  return {
    now: () => wallMs + Math.floor(systemClock.monotonic() - startMs),
    monotonic: () => systemClock.monotonic(),
    setTimer: (...parameters) => systemClock.setTimer(...parameters),
  };
}

/** Polls until the condition holds. */
export async function waitUntil(what: string, holds: () => unknown): Promise<void> {
  const deadlineMs = Date.now() + 60_000;
  while (!(await holds())) {
    assert.ok(Date.now() < deadlineMs, `timed out waiting for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
