/**
 * The stored responses of one gateway, with indexes for purges and second-chance eviction.
 *
 * A response enters only through a fill that was registered before its request was sent, and a
 * purge marks the registered fills too.
 *
 * Invariants: after a purge, nothing that it selects and that was requested before it is stored,
 * now or later; memory and objects stay within their limits.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Clock } from '@ds/clock';
import { Fill } from './fill.ts';
import { release, retain } from './large-bodies.ts';
import { type Purge, type Resource, resourceOf, selects } from './purge.ts';
import { EVERY_TAG, type StoredResponse } from './stored-response.ts';

/** Bounds the cost of a lookup if `Vary` names a header with many values. */
const MAX_VARIANTS = 32;
/** A fill that has seen more purged tags than this is treated as purged. */
const MAX_PURGED_TAGS = 10_000;
/** Eviction works in batches, because a new iterator must first skip all deleted entries. */
const USAGE_AFTER_EVICTION = 0.99;
/**
 * When the disk is full, large bodies are evicted down to this share of their current size. Each
 * full disk costs a failed write and a pause, so one eviction makes room for many bodies.
 */
const USAGE_AFTER_FULL_DISK = 0.75;

export interface ResponseStoreOptions {
  readonly clock: Clock;
  readonly maxMemoryBytes: number;
  readonly maxObjectBytes: number;
}

export class ResponseStore {
  readonly #options: ResponseStoreOptions;
  /** The variants of each key, newest first. */
  readonly #byKey = new Map<string, StoredResponse[]>();
  readonly #byPath = new Index();
  readonly #byTag = new Index();
  /** All responses, and those with a large body, in the order of eviction. */
  readonly #all = new Set<StoredResponse>();
  readonly #large = new Set<StoredResponse>();
  readonly #fills = new Set<Fill>();
  #memoryBytes = 0;
  #objectBytes = 0;

  constructor(options: ResponseStoreOptions) {
    this.#options = options;
  }

  find(key: string, request: IncomingHttpHeaders): StoredResponse | undefined {
    const variants = this.#byKey.get(key);
    if (variants === undefined) return undefined;
    for (const variant of variants) if (variant.matches(request)) return variant;
    return undefined;
  }

  /** Any variant, whose `Vary` predicts that of the next response. */
  newest(key: string): StoredResponse | undefined {
    return this.#byKey.get(key)?.[0];
  }

  has(response: StoredResponse): boolean {
    return this.#all.has(response);
  }

  status(): { responses: number; memoryBytes: number; objectBytes: number } {
    const responses = this.#all.size;
    return { responses, memoryBytes: this.#memoryBytes, objectBytes: this.#objectBytes };
  }

  /** Must be called before the request is sent, and be followed by {@link endFill}. */
  beginFill(resource: Resource): Fill {
    const fill = new Fill(resource, this.#options.clock.monotonic());
    this.#fills.add(fill);
    return fill;
  }

  endFill(fill: Fill): void {
    this.#fills.delete(fill);
  }

  /** Stores a fill's response, unless it was purged or a later request has overtaken it. */
  add(fill: Fill, response: StoredResponse): boolean {
    if (fill.isPurged || response.tags.some((tag) => fill.purgedTags.has(tag))) return false;
    const { key, resource, selectors, requestedAtMs } = response.head;
    const variant = JSON.stringify(selectors);
    const variants = this.#byKey.get(key) ?? [];
    const previous = variants.find(({ head }) => JSON.stringify(head.selectors) === variant);
    if (previous !== undefined && previous.head.requestedAtMs > requestedAtMs) return false;
    retain(response.body);
    const replaced = previous ?? variants[MAX_VARIANTS - 1];
    if (replaced !== undefined) this.remove(replaced);

    this.#byKey.set(key, [response, ...(this.#byKey.get(key) ?? [])]);
    this.#byPath.add(resource.path, response);
    for (const tag of response.tags) this.#byTag.add(tag, response);
    this.#all.add(response);
    this.#memoryBytes += response.memoryBytes;
    if (!Buffer.isBuffer(response.body)) {
      this.#large.add(response);
      this.#objectBytes += response.body.length;
    }
    const { maxMemoryBytes, maxObjectBytes } = this.#options;
    response.isReferenced = previous?.isReferenced ?? false;
    this.#evict(this.#all, response, () => this.#memoryBytes / maxMemoryBytes);
    this.#evict(this.#large, response, () => this.#objectBytes / maxObjectBytes);
    return this.has(response);
  }

  /**
   * Evicts large bodies when the disk is full. Evicts nothing if even removing all of them would
   * not free `missingBytes`.
   */
  makeRoom(missingBytes: number): void {
    const keptBytes = Math.min(
      this.#objectBytes * USAGE_AFTER_FULL_DISK,
      this.#objectBytes - missingBytes,
    );
    if (keptBytes >= 0) this.#evictUntil(this.#large, () => this.#objectBytes <= keptBytes);
  }

  remove(response: StoredResponse): void {
    if (!this.#all.delete(response)) return;
    const { key, resource } = response.head;
    const others = this.#byKey.get(key)!.filter((variant) => variant !== response);
    if (others.length > 0) this.#byKey.set(key, others);
    else this.#byKey.delete(key);
    this.#byPath.delete(resource.path, response);
    for (const tag of response.tags) this.#byTag.delete(tag, response);
    this.#memoryBytes -= response.memoryBytes;
    if (this.#large.delete(response)) this.#objectBytes -= response.body.length;
    release(response.body);
  }

  /** Only a purge by prefix scans all responses. */
  purge(purge: Purge): void {
    const { kind, value } = purge;
    if (kind === 'tag') {
      for (const tag of [value, EVERY_TAG]) {
        for (const response of this.#byTag.get(tag)) this.remove(response);
      }
      for (const fill of this.#fills) {
        if (fill.isPurged) continue;
        if (fill.purgedTags.add(value).add(EVERY_TAG).size > MAX_PURGED_TAGS) fill.purge();
      }
      return;
    }
    const candidates = kind === 'prefix' ? this.#all : this.#byPath.get(resourceOf('', value).path);
    for (const response of candidates) {
      if (selects(purge, response.head.resource)) this.remove(response);
    }
    for (const fill of this.#fills) if (selects(purge, fill.resource)) fill.purge();
  }

  /** Requires validation of all responses that were requested up to a monotonic time. */
  doubt(untilMs: number): void {
    for (const response of this.#all) {
      if (response.head.requestedAtMs <= untilMs) response.isDoubted = true;
    }
    for (const fill of this.#fills) if (fill.requestedAtMs <= untilMs) fill.purge();
  }

  close(): void {
    for (const fill of this.#fills) {
      fill.purge();
      fill.aborter.abort(new Error('the gateway is closing'));
    }
    for (const response of this.#large) this.remove(response);
  }

  #evict(queue: Set<StoredResponse>, added: StoredResponse, usage: () => number): void {
    if (usage() <= 1) return;
    // Otherwise the new response would be the victim whenever all others have been used.
    const wasReferenced = added.isReferenced;
    added.isReferenced = true;
    this.#evictUntil(queue, () => usage() <= USAGE_AFTER_EVICTION);
    added.isReferenced = wasReferenced;
  }

  #evictUntil(queue: Set<StoredResponse>, isDone: () => boolean): void {
    // A Set's iterator also visits what is appended meanwhile.
    for (const response of queue) {
      if (isDone()) break;
      if (!response.isReferenced) {
        this.remove(response);
        continue;
      }
      response.isReferenced = false;
      queue.delete(response);
      queue.add(response);
    }
  }
}

class Index {
  readonly #sets = new Map<string, Set<StoredResponse>>();

  get(name: string): Iterable<StoredResponse> {
    return this.#sets.get(name) ?? [];
  }

  add(name: string, response: StoredResponse): void {
    this.#sets.set(name, (this.#sets.get(name) ?? new Set<StoredResponse>()).add(response));
  }

  delete(name: string, response: StoredResponse): void {
    const set = this.#sets.get(name);
    if (set?.delete(response) && set.size === 0) this.#sets.delete(name);
  }
}
