/** Answers the calls of leader-calls.ts on a member. */
import { Cache } from '@ds/cache';
import { argument } from '@ds/internal';
import { RaftError } from '@ds/raft';
import { NAME } from '../interfaces/validators.ts';
import { CacheServer } from './cache-server.ts';
import type { LeaderCall } from './leader-call-grants.ts';
import type { LeaderServerParts } from './leader-calls.ts';
import { COPY, LimiterServer, MIRROR, type Send } from './limiter-server.ts';

/** Beyond it, the least recently used cache is emptied. */
const MAX_CACHES = 100;

export class SharedState {
  readonly #parts: LeaderServerParts;
  readonly #send: Send;
  /** Absent until a limiter is used, because it exchanges messages. */
  #limiterServer: LimiterServer | undefined;
  readonly #caches = new Cache<string, CacheServer>({ maxEntries: MAX_CACHES, policy: 'lru' });
  readonly #unsubscribe: () => void;
  /** The term in which the caches were filled. */
  #term = 0;

  constructor(parts: LeaderServerParts, send: Send) {
    this.#parts = parts;
    this.#send = send;
    this.#unsubscribe = parts.node.onChange(({ role }) => {
      if (role !== 'leader') this.#caches.clear();
    });
  }

  async answer([service, ...given]: LeaderCall, signal: AbortSignal): Promise<unknown> {
    if (service === MIRROR) return this.#limiters.mirror(given);
    if (service === COPY) return this.#limiters.answerMember(given);

    const needsCounts = service === 'limiter' || (service === 'ping' && given[0] === 'limiter');
    const term = this.#leadingTerm();
    if (needsCounts && this.#limiters.recoveredTerm !== term) {
      await this.#limiters.recover();
      // Its caller may have repeated it by now.
      signal.throwIfAborted();
      if (this.#limiters.recoveredTerm !== this.#leadingTerm()) throw leaderChangedError();
    }
    if (service === 'ping') return null;
    if (service === 'limiter') return this.#limiters.answer(given);
    if (service !== 'cache') throw new TypeError('malformed call to the leader');

    const [name, ...call] = given;
    const reply = await this.#cacheOf(argument('the cache', name, NAME), term).answer(call, signal);
    // A deposed leader must neither renew a lease nor acknowledge a deletion.
    await this.#parts.node.readIndex({ signal });
    if (this.#leadingTerm() === term) return reply;
    throw leaderChangedError();
  }

  async handOver(): Promise<void> {
    await this.#limiterServer?.handOver();
  }

  close(): void {
    this.#unsubscribe();
    this.#limiterServer?.close();
    this.#caches.clear();
  }

  get #limiters(): LimiterServer {
    this.#limiterServer ??= new LimiterServer(this.#parts, this.#send);
    return this.#limiterServer;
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

function leaderChangedError(): RaftError {
  return new RaftError('RAFT_NOT_LEADER', 'the leader changed during the call');
}
