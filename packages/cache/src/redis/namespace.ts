/**
 * The prefix of the keys that are valid now: `<prefix>:<run>.<generation>`. See docs/format.md.
 *
 * The run changes when a primary restarts or is replaced, because it may then have lost deletions.
 * It is the server's run id. In a cluster, or without permission for `INFO`, it is the digest of a
 * marker script, since the script cache is neither saved nor replicated.
 *
 * The generation changes on `clear`. An evicted generation key is restored, so that eviction does
 * not empty the cache. To tell eviction from a `clear` followed by eviction, `clear` also touches a
 * signal key, which is tracked but never exists and so cannot be evicted.
 */
import { unlessRefused } from './connection-pair.ts';
import type { Primaries } from './primaries.ts';

/** Redis exempts a script from `maxmemory` after its first write command, here `PERSIST`. */
const REPLACE = `
redis.call('PERSIST', KEYS[1])
if ARGV[2] and (redis.call('GET', KEYS[1]) or '') ~= ARGV[2] then return 0 end
redis.call('SET', KEYS[1], ARGV[1])
return 1`;
const SIGNAL = `
redis.call('PERSIST', KEYS[1])
redis.call('SET', KEYS[1], '')
return redis.call('DEL', KEYS[1])`;

export interface NamespaceOptions {
  readonly prefix: string;
  readonly isCluster: boolean;
  readonly randomId: () => string;
  readonly onChange: () => void;
}

export class Namespace {
  readonly #redis: Primaries;
  readonly #options: NamespaceOptions;
  readonly #generationKey: string;
  readonly #runKey: string;
  readonly #signalKey: string;
  /** The run and the digest of its marker script, separated by a space. */
  #run = '';
  #generation = '';
  #signals = 0;
  /** The value of `#doubts` before the generation was last read. */
  #doubtsAtRead = -1;
  #running: Promise<void> = Promise.resolve();
  #queued: Promise<void> | undefined;
  current = '';

  constructor(redis: Primaries, options: NamespaceOptions) {
    this.#redis = redis;
    this.#options = options;
    this.#generationKey = `${options.prefix}:generation`;
    this.#runKey = `${options.prefix}:run-of-generation`;
    this.#signalKey = `${options.prefix}:cleared`;
  }

  /** Starts a new run unless the recorded one belongs to the current primaries. */
  async open(): Promise<void> {
    const redis = this.#redis;
    const runId = this.#options.isCluster ? undefined : redis.pairs[0]!.runId;
    const script = (...args: string[]): Promise<unknown[]> =>
      Promise.all(redis.pairs.map(({ commands }) => commands.send(['script', ...args])));
    for (;;) {
      const generation = await redis.get(this.#generationKey);
      this.#run = (await redis.get(this.#runKey)) ?? '';
      const [run, marker = ''] = this.#run.split(' ');
      const isCurrent =
        runId !== undefined ? run === runId : (await script('EXISTS', marker)).every(isOne);
      if (isCurrent) break;

      const loading = script('LOAD', `return '${runId ?? this.#options.randomId()}'`);
      const connections = redis.pairs.map(({ commands }) => commands);
      const [digest = ''] = (await (runId ? unlessRefused(loading, connections) : loading)) ?? [];
      // A run id recurs when a former primary is promoted again.
      if (runId !== undefined && run !== '') {
        await redis.eval(REPLACE, this.#generationKey, this.#options.randomId(), generation ?? '');
      }
      const next = `${runId ?? String(digest).slice(0, 12)} ${digest}`;
      await redis.eval(REPLACE, this.#runKey, next, this.#run);
    }
    await this.refresh();
  }

  /** Whether the invalidation of `name`, or a flush if it is undefined, calls for a `refresh`. */
  notice(name: string | undefined): boolean {
    const isSignal = name === undefined || name === this.#signalKey;
    if (isSignal) this.#signals += 1;
    return isSignal || name === this.#generationKey || name === this.#runKey;
  }

  /** Reads the namespace again, which also keeps its keys recently used. Calls are coalesced. */
  refresh(): Promise<void> {
    this.#queued ??= this.#running.then(() => {
      this.#queued = undefined;
      this.#running = this.#read();
      return this.#running;
    });
    return this.#queued;
  }

  /** Starts a new generation. Existing entries become unreachable and expire. */
  async clear(): Promise<void> {
    const old = this.#generation;
    do {
      await this.#rotate();
      await this.refresh();
    } while (this.#generation === old);
  }

  /** Grows with each event that is a `clear` or could hide one. */
  get #doubts(): number {
    return this.#signals + this.#redis.redirects;
  }

  async #rotate(): Promise<void> {
    // The suffix makes the generation differ even if the source of randomness is constant.
    const id = this.#options.randomId();
    await this.#redis.eval(REPLACE, this.#generationKey, id === this.#generation ? `${id}0` : id);
    await this.#redis.eval(SIGNAL, this.#signalKey);
  }

  async #read(): Promise<void> {
    const redis = this.#redis;
    const names = [this.#signalKey, this.#runKey, this.#generationKey];
    for (let attempt = 0; attempt < 5; attempt += 1) {
      const doubts = this.#doubts;
      const [, run, generation] = await Promise.all(names.map((name) => redis.get(name)));
      if (run && generation) {
        this.#run = run;
        this.#generation = generation;
        this.#doubtsAtRead = doubts;
        const next = `${this.#options.prefix}:${run.split(' ')[0]}.${generation}`;
        const previous = this.current;
        this.current = next;
        if (previous !== '' && previous !== next) this.#options.onChange();
        return;
      }
      if (!run) await redis.eval(REPLACE, this.#runKey, this.#run, '');
      if (!generation) await this.#restoreGeneration();
    }
    throw new Error('the server keeps evicting the generation key: raise its maxmemory');
  }

  async #restoreGeneration(): Promise<void> {
    const redis = this.#redis;
    const wasOnlyEvicted = async (): Promise<boolean> => {
      await redis.drain();
      return redis.isTracking && this.#doubts === this.#doubtsAtRead;
    };
    const isRestored = await wasOnlyEvicted();
    const generation = isRestored ? this.#generation : this.#options.randomId();
    await redis.eval(REPLACE, this.#generationKey, generation, '');
    if (isRestored && !(await wasOnlyEvicted())) await this.#rotate();
  }
}

function isOne(reply: unknown): boolean {
  return Number((reply as unknown[])[0]) === 1;
}
