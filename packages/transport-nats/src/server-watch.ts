/**
 * Tells a server that does not respond from a slow link that is still delivering.
 *
 * Everything for a node arrives in order on one connection. While a large message crosses a slow link,
 * the server's pongs and all peers' heartbeats wait behind it. If that counted as silence, the node
 * would end its sessions and reconnect, and the message would never arrive.
 *
 * So the node pings the server in each heartbeat interval, and counts the bytes that it receives. A
 * pong marks the point up to which the connection has been read. An interval with bytes but no pong
 * says nothing about anybody. Intervals are counted instead of time, so that a pause of this process
 * is not blamed on the server.
 */
import type { ResolvedOptions } from './options.ts';

/** `behind`: what the server and the peers have sent since is still queued behind earlier data. */
export type ServerState = 'current' | 'behind' | 'silent';

/** 64 kbit/s. A trickle of heartbeats is no backlog: without pongs, it shows that our pings are lost. */
const MIN_BACKLOG_BYTES_PER_MS = 8;

type WatchOptions = Pick<ResolvedOptions, 'heartbeatIntervalMs' | 'deadAfterMs'>;

export class ServerWatch {
  readonly #options: WatchOptions;
  /** A new connection has just completed its handshake. */
  #hasPong = true;
  #bytesRead = 0;
  #silentMs = 0;

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  notePong(): void {
    this.#hasPong = true;
  }

  /** Ends a heartbeat interval. `bytesRead` is the connection's total. */
  endInterval(bytesRead: number): ServerState {
    const { heartbeatIntervalMs, deadAfterMs } = this.#options;
    const isReceiving =
      bytesRead - this.#bytesRead >= MIN_BACKLOG_BYTES_PER_MS * heartbeatIntervalMs;
    const hasPong = this.#hasPong;
    this.#bytesRead = bytesRead;
    this.#hasPong = false;

    this.#silentMs = hasPong || isReceiving ? 0 : this.#silentMs + heartbeatIntervalMs;
    if (this.#silentMs >= deadAfterMs) return 'silent';
    return isReceiving && !hasPong ? 'behind' : 'current';
  }
}
