/** Answers the calls of leader-calls.ts on a member. */
import { Cache } from '@ds/cache';
import { argument } from '@ds/internal';
import { RaftError } from '@ds/raft';
import { NAME } from '../interfaces/validators.ts';
import { CacheServer } from './cache-server.ts';
import type { LeaderCall } from './leader-call-grants.ts';
import type { LeaderServerParts } from './leader-calls.ts';
import { LimiterServer } from './limiter-server.ts';

/** The service with which a leader copies state to its followers. */
const MIRROR = 'mirror';

/** Beyond it, the least recently used cache is emptied. */
const MAX_CACHES = 100;

export class SharedState {
  readonly #parts: LeaderServerParts;
  readonly #limiters: LimiterServer;
  readonly #caches = new Cache<string, CacheServer>({ maxEntries: MAX_CACHES, policy: 'lru' });
  readonly #unsubscribe: () => void;
  /** The term in which the caches were filled. */
  #term = 0;

  constructor(parts: LeaderServerParts, send: (to: string, call: LeaderCall) => Promise<unknown>) {
    this.#parts = parts;
    this.#limiters = new LimiterServer(parts, (to, copy) => send(to, [MIRROR, ...copy]));
    this.#unsubscribe = parts.node.onChange(({ role }) => {
      if (role !== 'leader') this.#caches.clear();
    });
  }

  async answer([service, ...given]: LeaderCall, signal: AbortSignal): Promise<unknown> {
    if (service === MIRROR) return this.#limiters.mirror(given);
    const term = this.#leadingTerm();
    if (service === 'ping') return null;
    if (service === 'limiter') return this.#limiters.answer(given);
    if (service !== 'cache') throw new TypeError('malformed call to the leader');

    const [name, ...call] = given;
    const reply = await this.#cacheOf(argument('the cache', name, NAME), term).answer(call, signal);
    // A deposed leader must neither renew a lease nor acknowledge a deletion.
    await this.#parts.node.readIndex({ signal });
    if (this.#leadingTerm() === term) return reply;
    throw new RaftError('RAFT_NOT_LEADER', 'the leader changed during the call');
  }

  close(): void {
    this.#unsubscribe();
    this.#limiters.close();
    this.#caches.clear();
  }

  #leadingTerm(): number {
    const { self, role, term } = this.#parts.node.status();
    if (role === 'leader') return term;
    throw new RaftError('RAFT_NOT_LEADER', `'${self}' is not the leader`);
  }

  #cacheOf(name: string, term: number): CacheServer {
    // Another leader may have accepted deletions in between.
    if (term !== this.#term) this.#caches.clear();
    this.#term = term;
    const known = this.#caches.get(name);
    if (known !== undefined) return known;
    const cache = new CacheServer(this.#parts.clock, this.#parts.random);
    this.#caches.set(name, cache);
    return cache;
  }
}
