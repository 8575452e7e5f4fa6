/**
 * All names on one transport. It opens an endpoint for a limiter, and under `serveLimiters` also for each
 * name that another process announces or copies to this node. It connects them to the other nodes'
 * counts (handover.ts, takeover.ts).
 *
 * An endpoint stays open while a limiter uses it. After that, it stays until it is idle if the transport
 * is served, or if a ring has yet to hand its keys over; see `ViewHost`.
 */
import { sharedByCopies } from '@ds/internal';
import type { Channel, Transport } from '@ds/transport';
import { Endpoint } from './endpoint.ts';
import { Handover, type LocalLimiters } from './handover.ts';
import type { CountCopy } from './handover-messages.ts';
import { decodeName } from './messages.ts';
import type { Ownership } from './ownership.ts';
import { Takeover } from './takeover.ts';

/** Evicting a name that has usage would reset its counts, so a further one is refused instead. */
const MAX_NAMES = 1_000;

/** One call of `serveLimiters`. */
interface Service {
  readonly ownership: Ownership;
  isClosed: boolean;
}

export class Endpoints implements LocalLimiters {
  readonly transport: Transport;
  readonly announcements: Channel<string>;
  readonly handover: Handover;
  readonly #byName = new Map<string, Endpoint>();
  /** For each ownership, that of its latest view. */
  readonly #takeovers = new WeakMap<Ownership, Takeover>();
  readonly #stopListening: () => void;
  #service: Service | undefined;

  /** Call {@link closeUnused} after use, because this opens channels. */
  static of(transport: Transport, ownership: Ownership): Endpoints {
    return registry().getOrInsertComputed(transport, () => new Endpoints(transport, ownership));
  }

  private constructor(transport: Transport, first: Ownership) {
    this.transport = transport;
    this.announcements = transport.channel('ratelimit:names', decodeName);
    this.announcements.onMessage((_, name) => void this.#findOrServe(name));
    this.handover = new Handover(transport, first, this);
    this.#stopListening = transport.onPeer(({ kind, peer }) => {
      if (kind !== 'up') return;
      for (const each of this.ownershipsOf(undefined)) this.#takeovers.get(each)?.pullFrom(peer);
    });
  }

  /**
   * Returns the endpoint for a new limiter.
   * @throws {TransportError} if another limiter has the name, because its channel cannot open again
   */
  claim(name: string, ownership: Ownership): Endpoint {
    const known = this.#byName.get(name);
    if (known !== undefined && known.limiter === undefined) {
      if (this.#service?.isClosed === false || known.ownership.isLike(ownership)) return known;
      this.#close(name);
    }
    this.#follow(ownership, name);
    return this.#open(name, ownership);
  }

  /** Serves all names, until the returned function is called. */
  serve(ownership: Ownership): () => void {
    if (this.#service?.isClosed === false) {
      throw new TypeError('serveLimiters: call it only once for each transport');
    }
    this.#stopService();
    const service: Service = { ownership, isClosed: false };
    this.#service = service;
    this.#follow(ownership, undefined);
    ownership.attach(this.announcements);

    return () => {
      if (service.isClosed) return;
      service.isClosed = true;
      this.closeUnused();
    };
  }

  /** Pushes the changed counts, and closes whatever is no longer needed. */
  closeUnused(): void {
    this.handover.push();
    if (this.#service?.isClosed && !this.#service.ownership.isHosted) this.#stopService();

    for (const [name, { limiter, ownership, idleAtMs }] of this.#byName) {
      const isKept = this.#service !== undefined || ownership.isHosted;
      if (limiter || (isKept && ownership.clock.monotonic() < idleAtMs)) continue;
      this.#close(name);
    }
    if (this.#service !== undefined || this.#byName.size > 0) return;

    this.#stopListening();
    this.handover.close();
    this.announcements.close();
    registry().delete(this.transport);
  }

  ownershipsOf(name: string | undefined): Ownership[] {
    const served = this.#service === undefined ? [] : [this.#service.ownership];
    if (name === undefined) {
      return [...new Set([...served, ...this.#byName.values().map((it) => it.ownership)])];
    }
    const endpoint = this.#byName.get(name);
    return endpoint === undefined ? served : [endpoint.ownership];
  }

  merge(copies: readonly CountCopy[]): void {
    for (const copy of copies) this.#findOrServe(copy[0])?.merge(copy);
  }

  returnLeasesTo(owner: string): void {
    for (const { limiter } of this.#byName.values()) limiter?.returnLeasesTo(owner);
  }

  flush(): void {
    for (const { outbox } of this.#byName.values()) outbox.flush();
  }

  /** @param name undefined for all names */
  #follow(ownership: Ownership, name: string | undefined): void {
    const { owners } = ownership;
    const onNewView = (): void => {
      const views = { view: owners.latestView()!, previous: owners.previousView() };
      const parts = { self: this.transport.self, handover: this.handover, limiters: this };
      this.#takeovers.set(ownership, new Takeover({ ownership, name, ...views, ...parts }));
    };
    ownership.listener = { onNewView, onHostStop: () => this.closeUnused() };
  }

  #findOrServe(name: string): Endpoint | undefined {
    const known = this.#byName.get(name);
    if (known !== undefined || this.#service === undefined) return known;

    const { ownership } = this.#service;
    if (this.#byName.size >= MAX_NAMES) this.closeUnused();
    if (this.#byName.size < MAX_NAMES) return this.#open(name, ownership);
    ownership.reportOnce(
      'names',
      `${MAX_NAMES} names of limiters are in use, so '${name}' is not served: put what varies in the key`,
    );
    return undefined;
  }

  #open(name: string, ownership: Ownership): Endpoint {
    const endpoint = new Endpoint(this, name, ownership);
    this.#byName.set(name, endpoint);
    ownership.attach(endpoint.channel);
    return endpoint;
  }

  #close(name: string): void {
    const endpoint = this.#byName.get(name)!;
    endpoint.close();
    endpoint.ownership.detach(endpoint.channel);
    this.#byName.delete(name);
  }

  #stopService(): void {
    this.#service?.ownership.detach(this.announcements);
    this.#service = undefined;
  }
}

function registry(): WeakMap<Transport, Endpoints> {
  return sharedByCopies('ratelimit/transports', () => new WeakMap<Transport, Endpoints>());
}
