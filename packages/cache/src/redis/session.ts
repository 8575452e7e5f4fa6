/**
 * The tier's operations on one set of connections, and the handling of their invalidations.
 *
 * The server also reports this process's own writes. So when a recently written key is invalidated,
 * the session reads it again, and reports a change only if it differs from what was written.
 */
import { InFlightMap } from '@ds/internal';
import { instant, Lease } from '../lease.ts';
import {
  CLAIM,
  DURABLE,
  decodeEntry,
  encodeEntry,
  keySuffix,
  parseSuffix,
  tagSuffix,
  VALUE,
} from './entry.ts';
import { Namespace } from './namespace.ts';
import { isOutOfMemory, Primaries, type PrimariesOptions } from './primaries.ts';
import { TagWatches } from './tag-watches.ts';
import type { Found, SetOptions, Stamp, StoreOptions, Taken } from './tier.ts';

export interface SessionOptions extends PrimariesOptions {
  readonly claimMs: number;
  readonly maxStaleMs: number;
  readonly random: () => number;
  /** Called with a key that another process changed, or `undefined` if any key may have changed. */
  readonly onChange: (key: string | undefined) => void;
  /** Called when a load has lost its claim because this process did not renew it in time. */
  readonly onClaimExpired: () => void;
}

/** A load of this process. The times are on the monotonic clock. */
interface ClaimedLoad {
  readonly claim: string;
  renewAtMs: number;
  /** The claim cannot expire before this. Infinite once it is known to be lost. */
  lastsUntilMs: number;
}

interface Write {
  /** Null for a deletion. */
  readonly entry: string | null;
  /** The number of pings that had started. */
  readonly ping: number;
  isSuperseded: boolean;
}

/** Replaces the claim with the value, then reads the key so that the server tracks it. */
const FILL = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
redis.call('GET', KEYS[1])
return 1`;
/** Extends a claim. Any write ends the tracking of a key, so the script reads it again. */
const RENEW = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
redis.call('GET', KEYS[1])
return 1`;
const RELEASE = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])`;
/** Returns a tag's version. Extending its TTL notifies all readers, so it is extended with slack. */
const STAMP = `
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[3], 'NX')
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[3]) end
return redis.call('GET', KEYS[1])`;
/** Lets a tag's version outlast the load that precedes a short-lived value. */
const TAG_SLACK_MS = 60_000;

export class Session {
  readonly redis: Primaries;
  /** Extended by the tier's heartbeat. */
  readonly lease: Lease = new Lease();
  readonly #options: SessionOptions;
  readonly #namespace: Namespace;
  /** Takes the place of the namespace for durable keys. */
  readonly #durablePrefix: string;
  readonly #tags = new TagWatches();
  /** By Redis key. */
  readonly #loading = new InFlightMap<string, ClaimedLoad>();
  /** This process's recent writes, by Redis key. */
  readonly #writes = new Map<string, Write>();
  /** The calls of `set` in flight, by key and in order. Removing one cancels its write. */
  readonly #sets = new InFlightMap<string, Set<object>>();
  /** Reads that an invalidation caused. */
  readonly #checks = new InFlightMap<Promise<unknown>, Promise<unknown>>();
  #pings = 0;
  #ids = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#durablePrefix = `${options.prefix}:durable`;
    this.redis = new Primaries(options);
    this.#namespace = new Namespace(this.redis, {
      prefix: options.prefix,
      isCluster: options.driver.isCluster,
      randomId: () => this.#randomId(),
      onChange: () => options.onChange(undefined),
    });
  }

  async open(): Promise<void> {
    await this.redis.open((names) => {
      if (names === undefined) this.#options.onChange(undefined);
      for (const name of names ?? [undefined]) this.#onInvalidation(name);
    });
    await this.#namespace.open();
  }

  /**
   * Checks all servers. Once it resolves, all earlier changes have been reported. The result is the
   * error of a server that is out of memory.
   */
  async ping(): Promise<Error | undefined> {
    this.#pings += 1;
    this.#renewClaims();
    const { redis } = this;
    const [full] = await Promise.all([redis.probe(), this.#namespace.refresh(), redis.drain()]);
    await Promise.all(this.#checks.values());
    for (const [name, { ping }] of this.#writes) {
      if (ping < this.#pings - 1 && !this.#loading.has(name)) this.#writes.delete(name);
    }
    return full;
  }

  async get(key: string, staleMs: number): Promise<Found | undefined> {
    const name = this.#nameOf(key);
    const lease = this.#readLease();
    const entry = await this.#read(name);
    return entry?.startsWith(VALUE) ? this.#found(key, entry, staleMs, lease) : undefined;
  }

  async take(key: string): Promise<Taken> {
    for (;;) {
      const lease = this.#readLease();
      const name = this.#nameOf(key);
      const entry = await this.#read(name);
      if (entry?.startsWith(CLAIM)) return { type: 'busy' };
      const found = entry === null ? undefined : await this.#found(key, entry, 0, lease);
      if (found !== undefined) return { type: 'value', ...found };

      const claim = `${CLAIM}${this.#uniqueId()}`;
      const claimMs = Math.ceil(this.#options.claimMs);
      const lastsUntilMs = this.#options.clock.monotonic() + claimMs;
      this.#wrote(name, claim);
      // An existing entry has expired or has a deleted tag, but Redis has not removed it yet.
      const [isClaimed] = await Promise.all([
        this.#swap(name, entry, claim, claimMs),
        // Track the key, so that a deletion during the load stops later callers from joining it.
        this.#read(name),
      ]);
      if (isClaimed) {
        this.#loading.set(name, { claim, renewAtMs: this.#renewalMs(), lastsUntilMs });
        return { type: 'load', claim, lease };
      }
    }
  }

  /** The stale entry itself is the claim, so it stays readable and any change revokes the claim. */
  async claimRefresh(key: string): Promise<string | undefined> {
    const name = this.#nameOf(key);
    const entry = await this.#read(name);
    const expiresAtMs = entry?.startsWith(VALUE) ? decodeEntry(key, entry)?.expiresAtMs : undefined;
    if (expiresAtMs === undefined || expiresAtMs > this.redis.ownerOf(name).now()) return undefined;
    const lock = `${this.#namespace.current}/refresh.${expiresAtMs}${keySuffix(key)}`;
    const claimMs = `${Math.ceil(this.#options.claimMs)}`;
    const isLocked = await this.redis.send(lock, ['set', lock, '', 'PX', claimMs, 'NX']);
    return isLocked ? entry! : undefined;
  }

  async fill(
    key: string,
    claim: string,
    text: string,
    ttlMs: number,
    options: StoreOptions,
  ): Promise<boolean> {
    const { staleMs = 0, stamp } = options;
    const name = this.#nameOf(key);
    const load = this.#endLoad(claim, name);
    const versions = stamp?.versions ?? [];
    const keepMs = Math.ceil(ttlMs + staleMs);
    // The loader may have raised the TTL since the tags were stamped.
    if (versions.length > 0) await this.stamp([...new Map(versions).keys()], keepMs);
    const expiresAtMs = this.redis.ownerOf(name).now() + ttlMs;
    const entry = encodeEntry(key, { expiresAtMs, versions, text });
    this.#wrote(name, entry);
    const isFilled = Number(await this.redis.eval(FILL, name, claim, entry, keepMs)) === 1;
    if (!isFilled && load !== undefined) this.#lostClaim(load);
    return isFilled;
  }

  async release(key: string, claim: string): Promise<void> {
    const name = this.#nameOf(key);
    this.#endLoad(claim, name);
    await this.redis.eval(RELEASE, name, claim);
  }

  /** Resolves with the error of a server that is out of memory, after deleting the old value. */
  async set(
    key: string,
    text: string,
    ttlMs: number,
    { staleMs = 0, tags = [], keeps }: SetOptions,
  ): Promise<Error | undefined> {
    const keepMs = Math.ceil(ttlMs + staleMs);
    const write = async (): Promise<void> => {
      const { versions } = await this.stamp(tags, keepMs);
      const sets = this.#sets.get(key);
      // A later write or deletion has been sent during that round trip, and must not be undone.
      if (!sets?.has(write)) return;
      const name = this.#nameOf(key);
      const expiresAtMs = this.redis.ownerOf(name).now() + ttlMs;
      const entry = encodeEntry(key, { expiresAtMs, versions, text });
      if (keeps !== undefined) {
        // Compare and swap, until it succeeds or is no longer wanted.
        for (;;) {
          const old = await this.#read(name);
          const stored = old?.startsWith(VALUE) ? decodeEntry(key, old) : undefined;
          if (!this.#sets.get(key)?.has(write) || (stored && keeps(stored.text))) return;
          this.#wrote(name, entry);
          if (await this.#swap(name, old, entry, keepMs)) return;
        }
      }

      // Earlier calls that are still stamping their tags must not overwrite this one.
      for (const earlier of sets) {
        if (earlier === write) break;
        sets.delete(earlier);
      }
      this.#wrote(name, entry);
      await this.redis.send(name, ['set', name, entry, 'PX', `${keepMs}`]);
    };

    this.#sets.set(key, (this.#sets.get(key) ?? new Set()).add(write));
    try {
      await this.#inCurrentNamespace(write);
      return undefined;
    } catch (error) {
      if (!isOutOfMemory(error)) throw error;
      // A full server still deletes, so the old value does not outlive the refused write.
      if (!key.startsWith(DURABLE)) await this.#delete(key);
      return error as Error;
    } finally {
      const sets = this.#sets.get(key);
      if (sets?.delete(write) && sets.size === 0) this.#sets.delete(key);
    }
  }

  async stamp(tags: readonly string[], ttlMs: number): Promise<Stamp> {
    const lease = this.#readLease();
    const leastMs = Math.ceil(ttlMs);
    const extendedMs = Math.ceil(2 * ttlMs) + TAG_SLACK_MS;
    const stampOne = async (tag: string): Promise<[string, string]> => {
      const name = this.#namespace.current + tagSuffix(tag);
      const version = await this.redis.eval(STAMP, name, this.#uniqueId(), leastMs, extendedMs);
      this.#tags.observe(tag, version as string);
      return [tag, version as string];
    };
    const versions = await Promise.all([...new Set(tags)].map(stampOne));
    return { versions, lease: this.#tags.narrow(lease, versions) ?? new Lease() };
  }

  delete(key: string): Promise<void> {
    this.#sets.delete(key);
    return this.#delete(key);
  }

  #delete(key: string): Promise<void> {
    return this.#inCurrentNamespace(() => {
      const name = this.#nameOf(key);
      this.#wrote(name, null);
      return this.redis.send(name, ['del', name]);
    });
  }

  deleteTag(tag: string): Promise<void> {
    this.#tags.observe(tag, null);
    return this.#inCurrentNamespace(async () => {
      const name = this.#namespace.current + tagSuffix(tag);
      await this.redis.send(name, ['del', name]);
      await this.#readTag(tag);
    });
  }

  clear(): Promise<void> {
    for (const [key] of this.#sets) {
      if (!key.startsWith(DURABLE)) this.#sets.delete(key);
    }
    return this.#namespace.clear();
  }

  /** Writes `entry` if the key still has `old`. The result is truthy if it did. */
  #swap(name: string, old: string | null, entry: string, keepMs: number): Promise<unknown> {
    return old === null
      ? this.redis.send(name, ['set', name, entry, 'PX', `${keepMs}`, 'NX'])
      : this.redis.eval(FILL, name, old, entry, keepMs).then(Number);
  }

  /** Repeats a write that raced with a change of namespace, and so missed the live key. */
  async #inCurrentNamespace(write: () => Promise<unknown>): Promise<void> {
    for (let used = ''; used !== this.#namespace.current;) {
      used = this.#namespace.current;
      await write();
      await this.#namespace.refresh();
    }
  }

  /** The lease for a read that starts now. Without invalidations, no heartbeat may extend it. */
  #readLease(): Lease {
    if (this.redis.isTracking) return this.lease;
    const lease = new Lease();
    lease.extend(instant(this.#options.clock), this.#options.maxStaleMs);
    return lease;
  }

  async #found(key: string, stored: string, staleMs: number, base: Lease) {
    const entry = decodeEntry(key, stored);
    if (entry === undefined) {
      const error = new Error(`the reply for '${key}' belongs to another request`);
      this.redis.lose(error);
      throw error;
    }

    const { versions, text, expiresAtMs } = entry;
    let lease: Lease | undefined = base;
    if (versions.length > 0) {
      await Promise.all(versions.map(([tag]) => this.#readTag(tag)));
      lease = this.#tags.narrow(lease, versions);
    }

    const remainingMs = expiresAtMs - this.redis.ownerOf(this.#nameOf(key)).now();
    if (lease === undefined || !(remainingMs > -staleMs)) return undefined;
    return { text, remainingMs, lease, tags: versions.map(([tag]) => tag) } satisfies Found;
  }

  async #read(name: string): Promise<string | null> {
    const write = this.#writes.get(name);
    const entry = await this.redis.get(name);
    if (write !== undefined && write.entry !== entry) write.isSuperseded = true;
    return entry;
  }

  async #readTag(tag: string): Promise<void> {
    this.#tags.observe(tag, await this.redis.get(this.#namespace.current + tagSuffix(tag)));
  }

  #wrote(name: string, entry: string | null): void {
    this.#writes.set(name, { entry, ping: this.#pings, isSuperseded: false });
  }

  #onInvalidation(name: string | undefined): void {
    const { current } = this.#namespace;
    const isAboutNamespace = this.#namespace.notice(name);
    if (current === '') return;
    if (isAboutNamespace) this.#check(this.#namespace.refresh());

    if (name === undefined) return;
    const { key, tag } = parseSuffix(this.#suffixOf(name) ?? '');
    if (tag !== undefined) this.#check(this.#readTag(tag));
    if (key === undefined) return;

    const write = this.#writes.get(name);
    const report = (): void => {
      if (write?.isSuperseded !== false) this.#options.onChange(key);
    };
    if (write?.isSuperseded === false) this.#check(this.#read(name).then(report));
    else report();
  }

  #check(read: Promise<unknown>): void {
    this.#checks.set(read, read);
    read.then(
      () => this.#checks.delete(read),
      (error: Error) => this.redis.lose(error),
    );
  }

  #renewClaims(): void {
    const { clock } = this.#options;
    for (const [name, load] of this.#loading) {
      if (this.#suffixOf(name) === undefined) this.#loading.delete(name);
      else if (clock.monotonic() >= load.renewAtMs) {
        // A failure ends the session, or lets the claim expire.
        this.#renew(name, load).catch(() => {});
      }
    }
  }

  async #renew(name: string, load: ClaimedLoad): Promise<void> {
    const claimMs = Math.ceil(this.#options.claimMs);
    const lastsUntilMs = this.#options.clock.monotonic() + claimMs;
    load.renewAtMs = this.#renewalMs();
    const isRenewed = Number(await this.redis.eval(RENEW, name, load.claim, claimMs)) === 1;
    if (isRenewed) load.lastsUntilMs = lastsUntilMs;
    else this.#lostClaim(load);
  }

  /** A claim that is gone before its time was revoked by a write or a deletion, which is no problem. */
  #lostClaim(load: ClaimedLoad): void {
    if (this.#options.clock.monotonic() >= load.lastsUntilMs) this.#options.onClaimExpired();
    load.lastsUntilMs = Number.POSITIVE_INFINITY;
  }

  #endLoad(claim: string, name: string): ClaimedLoad | undefined {
    const load = this.#loading.get(name);
    if (load?.claim !== claim) return undefined;
    this.#loading.delete(name);
    return load;
  }

  #renewalMs(): number {
    return this.#options.clock.monotonic() + this.#options.claimMs / 3;
  }

  #nameOf(key: string): string {
    const prefix = key.startsWith(DURABLE) ? this.#durablePrefix : this.#namespace.current;
    return prefix + keySuffix(key);
  }

  /** The part of a Redis key after its namespace, or undefined if that namespace is not in use. */
  #suffixOf(name: string): string | undefined {
    for (const prefix of [this.#namespace.current, this.#durablePrefix]) {
      if (name.startsWith(prefix)) return name.slice(prefix.length);
    }
    return undefined;
  }

  #randomId(): string {
    return Math.floor(this.#options.random() * 2 ** 48).toString(36);
  }

  #uniqueId(): string {
    this.#ids += 1;
    return `${this.#ids}.${this.#randomId()}`;
  }
}
