/**
 * A room's last step before the network. It holds back the messages to members whose access is being
 * checked again at another server's request. That server's `recheck` may have resolved already, so
 * the next record in the journal can be a change that these members must not see.
 */
import type { Clock } from '@ds/clock';
import type { RoomMessage } from './room-message.ts';

/** Bounds the memory of the messages that wait, for a slow disk or for `access`. */
export const MAX_HELD_BYTES: number = 2 ** 22;

export function sizeOf(message: RoomMessage): number {
  return 256 + ('bytes' in message ? message.bytes.length : 0);
}

interface OutboxOptions {
  readonly name: string;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly exchangeMs: number;
  readonly send: (to: string, message: RoomMessage) => unknown;
}

export class Outbox {
  readonly #options: OutboxOptions;
  readonly #paused: Map<string, { readonly messages: RoomMessage[]; sinceMs: number }> = new Map();
  #bytes = 0;

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  send(to: string, message: RoomMessage): unknown {
    const { name, clock, exchangeMs, send } = this.#options;
    const paused = this.#paused.get(to);
    if (paused === undefined) return send(to, message);
    // The call of `access` may never settle. A client that joins again causes another one.
    if (clock.monotonic() - paused.sinceMs >= exchangeMs) {
      paused.sinceMs = clock.monotonic();
      send(to, { room: name, kind: 'refused', reason: 'not-joined' });
    }
    // Dropping is safe: anti-entropy resends the missing updates.
    if (this.#bytes > MAX_HELD_BYTES) return 'saturated';
    this.#bytes += sizeOf(message);
    paused.messages.push(message);
    return 'queued';
  }

  /** Holds the messages to `peer` until {@link resume} or {@link discard}. */
  pause(peer: string): void {
    if (this.#paused.has(peer)) return;
    this.#paused.set(peer, { messages: [], sinceMs: this.#options.clock.monotonic() });
  }

  resume(peer: string): void {
    for (const message of this.discard(peer)) this.#options.send(peer, message);
  }

  /** Ends a pause, and returns the messages that were not sent. */
  discard(peer: string): readonly RoomMessage[] {
    const messages = this.#paused.get(peer)?.messages ?? [];
    this.#paused.delete(peer);
    for (const message of messages) this.#bytes -= sizeOf(message);
    return messages;
  }
}
