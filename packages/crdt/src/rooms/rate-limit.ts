/** Limits what one connection may send to the room server, in bytes per second. */
import type { Clock } from '@ds/clock';
import type { RoomMessage } from './room-message.ts';

/** The fixed rate-limit cost of a message, in addition to its payload. */
const MESSAGE_BYTES = 256;

/** Returns the payload size that a message is charged for. */
function sizeOf(message: RoomMessage): number {
  // A legitimate document identity is short enough to be covered by the fixed cost.
  if (message.kind === 'join') return Math.max(0, message.origin.length - MESSAGE_BYTES);
  return 'bytes' in message ? message.bytes.length : 0;
}

/** The burst size in seconds of the rate. A client that was offline for long has much to send. */
const BURST_SECONDS = 128;

/** What one room's joins, anti-entropy and presence heartbeat may cost per round. */
const UPKEEP_BYTES = 2 ** 11;
/** Bounds that allowance if the number of rooms is as good as unlimited. */
const MAX_UPKEEP_ROOMS = 1_000;

interface Limits {
  readonly maxBytesPerSecond: number;
  readonly maxRoomsPerPeer: number;
  readonly exchangeMs: number;
  readonly clock: Pick<Clock, 'monotonic'>;
}

/**
 * The inbound rate limit of one connection. A client cannot help sending a few messages per room and
 * round, so those have an allowance of their own. Otherwise they could use up a low limit, and the
 * client's changes would be rejected forever.
 */
export class RateLimit {
  readonly #all: TokenBucket;
  readonly #upkeep: TokenBucket;

  constructor({ maxBytesPerSecond, maxRoomsPerPeer, exchangeMs, clock }: Limits) {
    const perRound = UPKEEP_BYTES * Math.min(maxRoomsPerPeer, MAX_UPKEEP_ROOMS);
    this.#all = new TokenBucket(maxBytesPerSecond, BURST_SECONDS * maxBytesPerSecond, clock);
    this.#upkeep = new TokenBucket((1000 * perRound) / exchangeMs, perRound, clock);
  }

  /** Charges a message, or returns false if it must be rejected. */
  take(message: RoomMessage): boolean {
    const cost = MESSAGE_BYTES + sizeOf(message);
    const isUpkeep = message.kind !== 'update' && message.kind !== 'part' && cost <= UPKEEP_BYTES;
    return (isUpkeep && this.#upkeep.take(cost)) || this.#all.take(cost);
  }
}

class TokenBucket {
  readonly #burst: number;
  readonly #perSecond: number;
  readonly #clock: Pick<Clock, 'monotonic'>;
  #bytes: number;
  #atMs: number;

  constructor(perSecond: number, burst: number, clock: Pick<Clock, 'monotonic'>) {
    this.#perSecond = perSecond;
    this.#clock = clock;
    this.#burst = burst;
    this.#bytes = burst;
    this.#atMs = clock.monotonic();
  }

  take(cost: number): boolean {
    const nowMs = this.#clock.monotonic();
    const grown = this.#bytes + (this.#perSecond * (nowMs - this.#atMs)) / 1000;
    this.#bytes = Math.min(this.#burst, grown);
    this.#atMs = nowMs;
    // A message may exceed the burst, and smaller ones may keep the bucket from being full.
    // So half a bucket admits any message, and later ones wait until the debt is repaid.
    if (this.#bytes < Math.min(cost, this.#burst / 2)) return false;
    this.#bytes -= cost;
    return true;
  }
}
