/**
 * Copies a response body into the cache while its caller receives it.
 *
 * A body that fits in memory is read at the service's speed. A larger one is streamed to the object
 * store at the caller's speed, until other requests wait for it. A slow caller is then detached, and
 * later reads the rest from the stored object.
 *
 * Invariants: only a complete body is stored; the caller gets every byte once and in order, or an
 * error; a caller's buffer holds at most one body of the size that fits in memory.
 */
import { Readable } from 'node:stream';
import type { Fill } from './fill.ts';
import { isDiskFull, type LargeBodies, release, type StoredBody } from './large-bodies.ts';

/** The room for bodies, which all fills of a gateway share. */
export interface BodySpace {
  readonly maxSmallBytes: number;
  readonly maxLargeBytes: number;
  readonly large: LargeBodies | undefined;
  /**
   * Called when the disk is full, with the number of bytes of this body that are still to be
   * written. It evicts other large bodies to make room.
   */
  readonly makeRoom: (missingBytes: number) => void;
  /** The fill that is writing each key's large body. Others pass theirs through. */
  readonly writers: Map<string, Fill>;
  /** The memory that unfinished copies may still take. */
  readonly buffers: { freeBytes: number };
}

export interface BodyCopyOptions {
  readonly key: string;
  readonly source: Readable;
  /** The `Content-Length`, if there is one. */
  readonly size: number | undefined;
  readonly space: BodySpace;
  readonly fill: Fill;
  /** Called once: with the whole body, or with undefined as soon as it cannot be stored. */
  readonly done: (body: StoredBody | undefined) => void;
  /** Called instead of `done` if the body breaks off. */
  readonly broken: () => void;
  /**
   * Requests the same body from the service again. It is used if a slow caller was left to read the
   * rest from the object store, and that store then fails.
   */
  readonly refetch: () => Promise<Readable>;
}

export function fits({ maxSmallBytes, maxLargeBytes, large }: BodySpace, size: number): boolean {
  return size <= maxSmallBytes || (large?.isWritable === true && size <= maxLargeBytes);
}

/**
 * Joins `chunks` in a newly allocated buffer. A slice of a larger or pooled buffer would keep all
 * of that buffer in memory for as long as the body is cached.
 */
export function ownedCopy(chunks: readonly Buffer[]): Buffer {
  const copy = Buffer.allocUnsafeSlow(chunks.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const chunk of chunks) at += chunk.copy(copy, at);
  return copy;
}

export class BodyCopy {
  /** Destroying it does not stop the copy. */
  readonly forCaller: Readable;
  readonly #options: BodyCopyOptions;
  readonly #chunks: AsyncIterator<Buffer>;
  #wake: (() => void) | undefined;
  #receivedBytes = 0;
  #deliveredBytes = 0;
  #isDetached = false;
  /** Whether the copy was ended by the service or by the body's size, and not by the object store. */
  #isSourceAtFault = false;
  #sourceError: unknown;

  constructor(options: BodyCopyOptions) {
    this.#options = options;
    this.#chunks = options.source[Symbol.asyncIterator]();
    const wake = (): void => this.#wake?.();
    const highWaterMark = options.space.maxSmallBytes + 1;
    // The error may precede the consumer, which then finds it on the destroyed stream.
    this.forCaller = new Readable({ highWaterMark, read: wake })
      .on('error', wake)
      .on('close', wake);
    options.fill.onWaiter = wake;
    this.#run().catch((error) => this.forCaller.destroy(error));
  }

  async #run(): Promise<void> {
    const { source, done, broken } = this.#options;
    const body = await this.#copy().catch((error) => {
      this.#sourceError = error;
      return undefined;
    });
    try {
      if (this.#sourceError !== undefined) {
        broken();
        throw this.#sourceError;
      }
      done(body);
      if (this.#isDetached) {
        source.destroy();
        await this.#deliverRest(body);
      } else if (body === undefined) {
        await this.#passThrough();
      }
      this.forCaller.push(null);
    } finally {
      source.destroy();
      release(body);
    }
  }

  async #copy(): Promise<StoredBody | undefined> {
    const { space } = this.#options;
    const start: Buffer[] = [];
    let bufferedBytes = 0;
    try {
      while (bufferedBytes <= space.maxSmallBytes) {
        if (space.buffers.freeBytes <= 0) return undefined;
        const chunk = await this.#next(false);
        if (chunk === undefined) return ownedCopy(start);
        start.push(chunk);
        bufferedBytes += chunk.length;
        space.buffers.freeBytes -= chunk.length;
      }
      return await this.#copyLarge(start);
    } finally {
      space.buffers.freeBytes += bufferedBytes;
    }
  }

  async #copyLarge(start: Buffer[]): Promise<StoredBody | undefined> {
    const { key, space, fill, size = 0 } = this.#options;
    const isDuplicate = space.writers.get(key)?.isPurged === false;
    if (isDuplicate || !fits(space, this.#receivedBytes)) return undefined;
    space.writers.set(key, fill);
    try {
      return await space.large!.write(this.#largeChunks(start), fill.aborter.signal);
    } catch (error) {
      // Of the writes that fail together, only the first evicts.
      if (isDiskFull(error) && space.large!.isWritable)
        space.makeRoom(Math.max(0, size - this.#receivedBytes));
      if (!this.#isSourceAtFault && !fill.aborter.signal.aborted)
        space.large!.failed('store', error);
      return undefined;
    } finally {
      if (space.writers.get(key) === fill) space.writers.delete(key);
    }
  }

  async *#largeChunks(start: Buffer[]): AsyncGenerator<Buffer> {
    const { size, space } = this.#options;
    yield* start.splice(0);
    // Detach a slow caller from the download only if the body's size is known. A body of unknown
    // size may turn out too large to store, and a detached caller could then not read the rest.
    for (let chunk = await this.#next(size !== undefined); chunk !== undefined;) {
      if (this.#receivedBytes > space.maxLargeBytes) {
        this.#isSourceAtFault = true;
        throw new RangeError('the body is too large for the cache');
      }
      yield chunk;
      chunk = await this.#next(size !== undefined);
    }
  }

  /** Reads a chunk from the service and gives it to the caller. */
  async #next(mayDetach: boolean): Promise<Buffer | undefined> {
    const { size, fill } = this.#options;
    while (!this.#isDetached && this.#isCallerFull()) {
      if (mayDetach && fill.hasWaiters) this.#isDetached = true;
      else await this.#change();
    }
    try {
      const { done, value } = await this.#chunks.next();
      if (done && size !== undefined && size !== this.#receivedBytes) {
        throw new Error(`the body has ${this.#receivedBytes} bytes instead of ${size}`);
      }
      if (done) return undefined;
      this.#receivedBytes += value.length;
      if (!this.#isDetached) this.#deliver(value);
      return value;
    } catch (error) {
      this.#isSourceAtFault = true;
      this.#sourceError = error;
      throw error;
    }
  }

  async #passThrough(): Promise<void> {
    const { source } = this.#options;
    this.forCaller.once('close', () => source.destroy());
    while (!this.forCaller.destroyed && (await this.#next(false)) !== undefined);
  }

  async #deliverRest(body: StoredBody | undefined): Promise<void> {
    if (this.forCaller.destroyed) return;
    const isStored = body !== undefined && !Buffer.isBuffer(body);
    let skipBytes = isStored ? 0 : this.#deliveredBytes;
    const rest = isStored ? body.read(this.#deliveredBytes, body.length) : this.#options.refetch();
    for await (const chunk of await rest) {
      while (this.#isCallerFull()) await this.#change();
      if (this.forCaller.destroyed) return;
      if (skipBytes < chunk.length) this.#deliver(chunk.subarray(skipBytes));
      skipBytes = Math.max(0, skipBytes - chunk.length);
    }
  }

  #deliver(chunk: Buffer): void {
    this.#deliveredBytes += chunk.length;
    if (!this.forCaller.destroyed) this.forCaller.push(chunk);
  }

  #isCallerFull(): boolean {
    const { destroyed, readableLength } = this.forCaller;
    // `read` is called just before a chunk leaves the buffer, and this runs just afterwards.
    return !destroyed && readableLength >= this.forCaller.readableHighWaterMark;
  }

  /** Resolves when the caller reads or leaves, or a request starts to wait. */
  #change(): Promise<void> {
    return new Promise((resolve) => {
      const earlier = this.#wake;
      this.#wake = () => {
        this.#wake = undefined;
        earlier?.();
        resolve();
      };
    });
  }
}
