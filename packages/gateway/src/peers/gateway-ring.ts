/**
 * The hash ring that assigns callers' buckets to gateways: those of the settings, without the ones that
 * have said that they are closing. A gateway that is merely unreachable stays, because it may be serving.
 *
 * Gateways have no coordinator, so they tell each other their *roster* whenever it changes, and when
 * they connect. These rules make the rosters converge:
 *
 * 1. The roster with the higher epoch wins.
 * 2. Two different ones of the same epoch are united in the next epoch.
 * 3. A gateway that finds its own entry wrong corrects it in the next epoch.
 *
 * Each change is thus a new view, under which `@ds/ratelimit` moves the counts with their keys.
 */
import { isDeepStrictEqual } from 'node:util';
import { HashRing } from '@ds/hashring';
import { arrayOf, integer, latestView, text } from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';

interface Roster {
  readonly epoch: number;
  /** The gateways that are closing or closed, sorted. */
  readonly closed: readonly string[];
}

const FIRST_EPOCH = 1;
const ANSWER_MS = 1_000;

function decodeRoster(plain: unknown): Roster {
  const { epoch, closed } = Object(plain) as Roster;
  if (integer(FIRST_EPOCH).accepts(epoch) && arrayOf(text).accepts(closed))
    return { epoch, closed };
  throw new TypeError('a roster of gateways must have an epoch and a list of names');
}

export class GatewayRing {
  readonly #transport: Transport;
  readonly #requests: Requests<Roster, Roster>;
  #state: 'starting' | 'serving' | 'closing' = 'starting';
  #names: readonly string[] = [];
  #roster: Roster = { epoch: FIRST_EPOCH, closed: [] };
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
    if (this.#state === 'starting') this.#adopt(this.#roster);
    else this.#advance(this.#roster.closed.filter((name) => names.includes(name)));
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
    await this.#requests.request(peer, this.#roster, { timeoutMs: ANSWER_MS }).then(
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
    const { epoch, closed } = this.#roster;
    const wasSilent = this.#hasRoster.get(peer) === false;
    this.#hasRoster.set(peer, true);
    if (wasSilent) this.#buildRing();

    if (theirs.epoch > epoch) this.#adopt(theirs);
    else if (theirs.epoch === epoch && !isDeepStrictEqual(theirs.closed, closed)) {
      this.#advance([...closed, ...theirs.closed]);
    }
    this.#correctOwnEntry();
    return this.#roster;
  }

  #correctOwnEntry(): void {
    const { self } = this.#transport;
    const { closed } = this.#roster;
    if (this.#state === 'closing' && !closed.includes(self)) this.#advance([...closed, self]);
    if (this.#state === 'serving' && closed.includes(self)) {
      this.#advance(closed.filter((name) => name !== self));
    }
  }

  #advance(closed: readonly string[]): void {
    this.#adopt({ epoch: this.#roster.epoch + 1, closed: [...new Set(closed)].sort() });
  }

  #adopt(roster: Roster): void {
    const { epoch, closed } = roster;
    const open = this.#names.filter((name) => !closed.includes(name));
    const previous = this.#history.filter((view) => view.epoch === epoch - 1);
    this.#roster = roster;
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
