/**
 * Access to the object store that holds a job's input and output. Each read of an input names the
 * version of the object that the job started with.
 */
import { object, type Validator } from '@ds/internal';
import { StreamsError } from '../../errors.ts';

export interface ObjectVersion {
  readonly key: string;
  readonly size: number;
  /** Changes whenever the content does. */
  readonly version: string;
}

/** The part of an object store that batch jobs use. The stores of `@ds/objects` fit. */
export interface BatchObjects {
  /** Resolves with `undefined` if the object is absent. */
  head(key: string): Promise<ObjectVersion | undefined>;
  /** Reads the bytes from `start` up to `end`, which is exclusive. */
  get(
    key: string,
    range: { readonly start: number; readonly end: number },
  ): Promise<{ readonly version: string; readonly body: AsyncIterable<Uint8Array> } | undefined>;
  /** Lists one page of objects. The result has a `cursor` if there are more. */
  list(options: {
    /** Only keys that start with this text. */
    readonly prefix: string;
    /** The `cursor` of the previous page. */
    readonly cursor?: string;
  }): Promise<{
    readonly objects: readonly ObjectVersion[];
    readonly cursor?: string | undefined;
  }>;
  /** Must be atomic: a body that throws leaves the previous object, or none. */
  put(key: string, body: AsyncIterable<Uint8Array>): Promise<unknown>;
  /** The transport ids of the nodes that store each range of an object. */
  locate?(
    key: string,
  ): Promise<
    | readonly { readonly start: number; readonly end: number; readonly nodes: readonly string[] }[]
    | undefined
  >;
}

export const OBJECTS: Validator<BatchObjects> = object<BatchObjects>(
  'an object store',
  ...(['head', 'get', 'list', 'put'] as const),
);

/** Returns exactly the bytes from `start` up to `end`, in a buffer of their own. */
export type ReadObject = (object: ObjectVersion, start: number, end: number) => Promise<Uint8Array>;

const READ_BYTES = 1024 * 1024;
/** Text is parsed in small pieces, so that its rows die in the young generation. */
const PIECE_BYTES = 64 * 1024;

/**
 * Returns a function that reads an object, and checks its version on every read. A task that is run
 * again after a failure must see the same bytes as its first attempt.
 */
export function objectReader(objects: BatchObjects): ReadObject {
  return async ({ key, version }, start, end) => {
    const bytes = new Uint8Array(end - start);
    if (start === end) return bytes;
    const found = await objects.get(key, { start, end });
    let length = 0;
    for await (const chunk of found?.body ?? []) {
      if (found?.version !== version) break;
      bytes.set(chunk, length);
      length += chunk.length;
    }
    if (found?.version !== version) {
      throw new StreamsError(
        'STREAMS_INPUT_CHANGED',
        `${key} is ${found ? 'not the version that the job started with' : 'missing'}: do not ` +
          'change an input during a run, and give all workers the same files or object store',
      );
    }
    if (length < bytes.length) throw new Error(`${key} ended at byte ${start + length}`);
    return bytes;
  };
}

export async function* streamObject(
  read: ReadObject,
  object: ObjectVersion,
  start = 0,
): AsyncGenerator<Uint8Array> {
  for (let at = start; at < object.size; at += READ_BYTES) {
    const bytes = await read(object, at, Math.min(object.size, at + READ_BYTES));
    for (let from = 0; from < bytes.length; from += PIECE_BYTES) {
      yield bytes.subarray(from, from + PIECE_BYTES);
    }
  }
}
