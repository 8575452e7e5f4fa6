/**
 * The weaker way to share deletions: every node has a cache of its own, and tells the others what
 * it deletes. There is no owner, nobody waits, and nothing is loaded for others.
 *
 * Each message carries a number. A node that has missed one sees that by the next, and forgets
 * everything it holds. A node that deletes nothing repeats its last number now and then, so that
 * its last deletion, too, is missed for no longer than that.
 *
 * Promise: a node that has heard from another serves nothing that the other had deleted before it
 * spoke. While two are cut off from one another, only the time of an entry bounds how long it is
 * served.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  argument,
  checkOptions,
  type Fields,
  integer,
  name as nameKind,
  object,
  positive,
  required,
  text,
  validator,
} from '@ds/internal';
import type { Channel, NodeId, Transport } from '@ds/transport';
import type { Cache } from '../cache.ts';

export interface BroadcastDeletionsOptions<V> {
  /** Its values are this node's own. Give it a `ttlMs`, for when nodes are cut off. */
  readonly cache: Cache<string, V>;
  readonly transport: Pick<Transport, 'channel' | 'peers' | 'onPeer'>;
  /** Caches of the same name belong together, one on each node. @default 'deletions' */
  readonly name?: string;
  /** How often a node repeats the number of its last deletion. @default 1_000 */
  readonly repeatMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

/** What was deleted: one key, all with a tag, or everything. */
type Deleted = { readonly key: string } | { readonly tag: string } | { readonly all: true };

interface Message {
  /** Drawn when the sender starts. */
  readonly life: number;
  /** How many deletions there were in that life, this one included. */
  readonly count: number;
  /** Absent when the sender repeats the count alone. */
  readonly deleted?: Deleted;
}

/** The last that was heard of a node. */
export type Heard = Pick<Message, 'life' | 'count'>;

const FIELDS: Fields<BroadcastDeletionsOptions<never>> = {
  cache: required(object<Cache<string, never>>('a Cache', 'delete', 'deleteTag', 'clear')),
  transport: required(object<Transport>('a Transport', 'channel', 'peers', 'onPeer')),
  name: nameKind,
  repeatMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: validator('a function', (value) => typeof value === 'function'),
};
const COUNT = integer(0);

export class BroadcastDeletions<V> implements Disposable {
  readonly #cache: Cache<string, V>;
  readonly #transport: Pick<Transport, 'peers'>;
  readonly #channel: Channel<Message>;
  readonly #heard = new Map<NodeId, Heard>();
  readonly #life: number;
  readonly #endListening: () => void;
  #timer: Timer | undefined;
  #count = 0;
  #gaps = 0;

  constructor(options: BroadcastDeletionsOptions<V>) {
    const fields = FIELDS as Fields<BroadcastDeletionsOptions<V>>;
    const given = checkOptions('BroadcastDeletions', options, fields);
    const { cache, transport, name = 'deletions', repeatMs = 1_000 } = given;
    const { clock = systemClock, random = Math.random } = given;
    this.#cache = cache;
    this.#transport = transport;
    this.#life = Math.floor(random() * 2 ** 48);
    this.#channel = transport.channel(name, decode);
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    this.#endListening = transport.onPeer(({ kind: what, peer }) => {
      if (what === 'up') this.#send(peer);
    });
    const repeat = (): void => {
      // Nobody hears it any more, and a timer would keep the process from ending.
      if (this.#channel.isClosed()) return;
      this.#tell();
      this.#timer = clock.setTimer(repeatMs, repeat);
    };
    repeat();
  }

  /** Deletes the key here, and on the others as soon as they hear of it. */
  delete(key: string): void {
    argument('BroadcastDeletions.delete: the key', key, text);
    this.#delete({ key });
  }

  /** As {@link delete}, for all entries with this tag. */
  deleteTag(tag: string): void {
    argument('BroadcastDeletions.deleteTag: the tag', tag, text);
    this.#delete({ tag });
  }

  /** As {@link delete}, for everything. */
  clear(): void {
    this.#delete({ all: true });
  }

  /** `gaps` is how often this node had missed a message, and so forgot everything. */
  status(): { readonly deletions: number; readonly gaps: number } {
    return { deletions: this.#count, gaps: this.#gaps };
  }

  /** The cache remains, and is this node's own again. Idempotent. */
  close(): void {
    this.#timer?.cancel();
    this.#endListening();
    this.#channel.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** @internal For tests, which replace it. Whether something was missed before this message. */
  protected isGap(heard: Heard | undefined, { life, count }: Heard, isNew: boolean): boolean {
    return heard?.life !== life || heard.count < (isNew ? count - 1 : count);
  }

  #delete(deleted: Deleted): void {
    this.#count += 1;
    this.#forget(deleted);
    this.#tell(deleted);
  }

  #tell(deleted?: Deleted): void {
    for (const peer of this.#transport.peers()) this.#send(peer, deleted);
  }

  #send(peer: NodeId, deleted?: Deleted): void {
    // Whatever does not get through is missed by its number.
    this.#channel.send(peer, { life: this.#life, count: this.#count, ...(deleted && { deleted }) });
  }

  #receive(from: NodeId, { life, count, deleted }: Message): void {
    const heard = this.#heard.get(from);
    const isLate = heard?.life === life && count <= heard.count;
    if (isLate) return;
    if (this.isGap(heard, { life, count }, deleted !== undefined)) {
      this.#gaps += 1;
      this.#cache.clear();
    } else if (deleted !== undefined) this.#forget(deleted);
    this.#heard.set(from, { life, count });
  }

  #forget(deleted: Deleted): void {
    if ('key' in deleted) this.#cache.delete(deleted.key);
    else if ('tag' in deleted) this.#cache.deleteTag(deleted.tag);
    else this.#cache.clear();
  }
}

function decode(plain: unknown): Message {
  const { life, count, deleted } = (plain ?? {}) as Partial<Message>;
  argument('life', life, COUNT);
  argument('count', count, COUNT);
  if (deleted === undefined) return plain as Message;
  const { key, tag, all } = (deleted ?? {}) as { key?: unknown; tag?: unknown; all?: unknown };
  if (typeof (key ?? tag) !== 'string' && all !== true) throw new TypeError('nothing is deleted');
  return plain as Message;
}
