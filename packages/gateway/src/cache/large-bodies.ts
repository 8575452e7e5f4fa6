/**
 * Bodies that are too large for memory, in an object store.
 *
 * The cache's index is not persistent, so the objects of earlier processes are deleted at startup.
 *
 * Invariant: an object is deleted once no stored response and no reader refers to it.
 */
import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import type { Clock } from '@ds/clock';
import type { ObjectStore } from '@ds/objects';
import { listAll } from '@ds/objects/internal';

/** After a failed write, such as on a full disk, large bodies bypass the cache for this long. */
const PAUSE_MS = 10_000;

export interface LargeBody {
  readonly length: number;
  retain(): void;
  release(): void;
  /** Rejects if the object is missing or unreadable. */
  read(start: number, end: number): Promise<Readable>;
}

export type StoredBody = Buffer | LargeBody;

export function retain(body: StoredBody | undefined): void {
  if (body !== undefined && !Buffer.isBuffer(body)) body.retain();
}

export function release(body: StoredBody | undefined): void {
  if (body !== undefined && !Buffer.isBuffer(body)) body.release();
}

export function isDiskFull(error: unknown): boolean {
  return /^(OBJECTS|STORAGE)_FULL$/.test(Object(error).code);
}

export interface LargeBodiesOptions {
  /** Resolves with the store. After a rejection, it is called again for a later body. */
  readonly objects: () => Promise<ObjectStore>;
  readonly self: string;
  readonly clock: Clock;
  readonly onProblem: (problem: string) => void;
}

export class LargeBodies {
  readonly #options: LargeBodiesOptions;
  readonly #gatewayPrefix: string;
  readonly #prefix: string;
  readonly #deletions = new Set<Promise<void>>();
  #opened: Promise<ObjectStore> | undefined;
  #count = 0;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: LargeBodiesOptions) {
    this.#options = options;
    this.#gatewayPrefix = `gateway-cache/${encodeURIComponent(options.self)}/`;
    this.#prefix = `${this.#gatewayPrefix}${randomUUID()}/`;
  }

  /** Opens the store. A full disk is only reported, because the gateway can serve without it. */
  async start(): Promise<void> {
    try {
      await this.#open();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      this.failed('store', error);
    }
  }

  get isWritable(): boolean {
    return this.#options.clock.monotonic() >= this.#pausedUntilMs;
  }

  /** The caller must release the body. */
  async write(chunks: AsyncIterable<Buffer>, signal: AbortSignal): Promise<LargeBody> {
    const objects = await this.#open();
    this.#count += 1;
    const key = this.#prefix + this.#count;
    const { size } = await objects.put(key, chunks, { signal });
    let references = 1;
    const body: LargeBody = {
      length: size,
      retain: () => {
        references += 1;
      },
      release: () => {
        references -= 1;
        if (references === 0 && !this.#isClosed) this.#track(objects.delete(key));
      },
      read: (start, end) => this.#read(key, body, start, end),
    };
    return body;
  }

  /** Reports a failure of the object store, and stops writing for a while. */
  failed(action: string, error: unknown): void {
    const { clock, onProblem } = this.#options;
    if (!this.isWritable || this.#isClosed) return;
    this.#pausedUntilMs = clock.monotonic() + PAUSE_MS;
    onProblem(`cache: cannot ${action} a large body: ${(error as Error).message}`);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#opened, ...this.#deletions]);
  }

  #open(): Promise<ObjectStore> {
    if (this.#isClosed) return Promise.reject(new Error('the gateway is closing'));
    return (this.#opened ??= this.#options.objects().then(
      (objects) => {
        if (!this.#isClosed) this.#track(this.#deleteLeftovers(objects));
        return objects;
      },
      (error) => {
        this.#opened = undefined;
        throw error;
      },
    ));
  }

  async #read(key: string, body: LargeBody, start: number, end: number): Promise<Readable> {
    body.retain();
    try {
      const content = await (await this.#open()).get(key, { start, end });
      if (content === undefined) throw new Error(`the object ${key} is missing`);
      return Readable.from(content.body, { objectMode: false }).once('close', body.release);
    } catch (error) {
      body.release();
      this.failed('read', error);
      throw error;
    }
  }

  async #deleteLeftovers(objects: ObjectStore): Promise<void> {
    for await (const { key } of listAll(objects, { prefix: this.#gatewayPrefix })) {
      if (this.#isClosed) return;
      if (!key.startsWith(this.#prefix)) await objects.delete(key);
    }
  }

  #track(deletion: Promise<void>): void {
    const tracked: Promise<void> = deletion
      .catch((error) => this.failed('delete', error))
      .finally(() => this.#deletions.delete(tracked));
    this.#deletions.add(tracked);
  }
}
