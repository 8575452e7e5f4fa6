/**
 * The hash ring that assigns callers' buckets to gateways: those of the settings, without the ones that
 * have said that they are closing. A gateway that is merely unreachable stays, because it may be serving.
 *
 * Gateways have no coordinator, so they tell each other their *roster* whenever it changes, and when
 * they connect. It counts how often each gateway has left or joined, so an odd count means that it is out.
 *
 * 1. Two rosters merge to the higher count of each entry. They therefore converge in any order, as a
 *    grow-only counter does, also when several gateways join or leave at the same time.
 * 2. A gateway that finds its own entry wrong raises it.
 * 3. The epoch rises with the sum of the counts. So the entry of a retired gateway stays, which also keeps
 *    it out of the ring of a gateway that has yet to be reloaded.
 *
 * Each change is thus a new view, under which `@ds/ratelimit` moves the counts with their keys.
 */
import { isDeepStrictEqual } from 'node:util';
import { HashRing } from '@ds/hashring';
import { integer, latestView, text } from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';

type Roster = readonly (readonly [name: string, count: number])[];

/** The entry that counts the changes of the settings' list. No gateway has this name. */
const LIST_CHANGES = '';
const FIRST_EPOCH = 1;
const ANSWER_MS = 1_000;

function decodeRoster(plain: unknown): Roster {
  const isEntry = (entry: unknown): boolean =>
    Array.isArray(entry) && text.accepts(entry[0]) && integer(1).accepts(entry[1]);
  if (Array.isArray(plain) && plain.every(isEntry)) return plain;
  throw new TypeError('a roster of gateways must be a list of names with counts');
}

export class GatewayRing {
  readonly #transport: Transport;
  readonly #requests: Requests<Roster, Roster>;
  #state: 'starting' | 'serving' | 'closing' = 'starting';
  #names: readonly string[] = [];
  readonly #roster = new Map<string, number>();
  /** The latest view's options, after those of the epoch before it if they are known. */
  #history: readonly { readonly epoch: number; readonly nodes: readonly string[] }[] = [];
  #ring: HashRing | undefined;
  /**
   * Whether a connected peer has sent a roster, once that is known. One that does not is of the previous
   * release, which accepts only the ring of all gateways in the first epoch.
   */
  readonly #hasRoster = new Map<string, boolean>();

  constructor(transport: Transport) {
    this.#transport = transport;
    const codec = { decodeRequest: decodeRoster, decodeResponse: decodeRoster };
    this.#requests = new Requests({ transport, name: 'gateway/roster', ...codec });
    this.#requests.serve((peer, roster) => this.#merge(peer, roster));
    // The subscription lasts as long as the transport.
    transport.onPeer(({ kind, peer }) => {
      if (kind === 'up') void this.#exchangeWith(peer);
      else if (this.#hasRoster.delete(peer)) this.#buildRing();
    });
  }

  /** Undefined until {@link join} has ended, so that no bucket is used before its count is here. */
  readonly view = (): HashRing | undefined => (this.#state === 'starting' ? undefined : this.#ring);

  setNames(names: readonly string[]): void {
    if (isDeepStrictEqual(names, this.#names)) return;
    this.#names = names;
    if (this.#state === 'starting') this.#adopt([]);
    else this.#raise(LIST_CHANGES);
  }

  /** Learns the connected gateways' roster, and takes this gateway's keys back. */
  async join(): Promise<void> {
    await this.#exchange();
    this.#state = 'serving';
    this.#correctOwnEntry();
  }

  /** Gives this gateway's keys to the others. Resolves to whether any of them is connected. */
  async leave(): Promise<boolean> {
    if (this.#state === 'starting') return false;
    this.#state = 'closing';
    this.#correctOwnEntry();
    await this.#exchange();
    return this.#hasRoster.values().some(Boolean);
  }

  close(): void {
    this.#requests.close();
  }

  #exchange(): Promise<unknown> {
    return Promise.all(Array.from(this.#transport.peers(), (peer) => this.#exchangeWith(peer)));
  }

  async #exchangeWith(peer: string): Promise<void> {
    await this.#requests.request(peer, [...this.#roster], { timeoutMs: ANSWER_MS }).then(
      (theirs) => this.#merge(peer, theirs),
      (error) => {
        // After a disconnection, the next connection repeats the exchange.
        if (error.code !== 'REQUEST_TIMED_OUT' || this.#hasRoster.has(peer)) return;
        this.#hasRoster.set(peer, false);
        this.#buildRing();
      },
    );
  }

  #merge(peer: string, theirs: Roster): Roster {
    const wasSilent = this.#hasRoster.get(peer) === false;
    this.#hasRoster.set(peer, true);
    if (wasSilent) this.#buildRing();

    const later = theirs.filter(([name, count]) => count > this.#countOf(name));
    if (later.length > 0) this.#adopt(later);
    this.#correctOwnEntry();
    return [...this.#roster];
  }

  #countOf(name: string): number {
    return this.#roster.get(name) ?? 0;
  }

  #isOut(name: string): boolean {
    return this.#countOf(name) % 2 === 1;
  }

  #correctOwnEntry(): void {
    const { self } = this.#transport;
    if (this.#state === (this.#isOut(self) ? 'serving' : 'closing')) this.#raise(self);
  }

  #raise(name: string): void {
    this.#adopt([[name, this.#countOf(name) + 1]]);
  }

  #adopt(entries: Roster): void {
    for (const [name, count] of entries) this.#roster.set(name, count);
    const epoch = this.#roster.values().reduce((sum, count) => sum + count, FIRST_EPOCH);
    const open = this.#names.filter((name) => !this.#isOut(name));
    const previous = this.#history.filter((view) => view.epoch === epoch - 1);
    // Gateways that all close at once still finish their requests.
    this.#history = [...previous, { epoch, nodes: open.length > 0 ? open : this.#names }];
    this.#buildRing();
    void this.#exchange();
  }

  #buildRing(): void {
    const isAgreed = this.#hasRoster.values().every(Boolean);
    const history = isAgreed ? this.#history : [{ epoch: FIRST_EPOCH, nodes: this.#names }];
    this.#ring = latestView(history, (options) => new HashRing(options));
  }
}
