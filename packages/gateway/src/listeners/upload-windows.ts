/**
 * The flow-control windows of one HTTP/2 connection (RFC 9113, 6.9).
 *
 * An upload moves at most one window per round trip, so a fast one needs a large window. But the
 * window is also what the gateway buffers while a backend reads nothing, and Node reopens the
 * connection's window whether or not the data was read. So the large uploads of a connection divide
 * one budget: each time their number doubles, the window of every stream is halved.
 */
import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

export const WINDOW_BYTES: number = 16 * 2 ** 20;
/**
 * A body up to this size fits into the smallest flow-control window, so it does not count as one of
 * the large uploads that share the connection's window.
 */
export const SMALL_BODY_BYTES = 65_536;
const CHECK_INTERVAL_MS = 250;

export class UploadWindows {
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  readonly #onIgnored: () => void;
  #uploads = 0;
  #wantedBytes = WINDOW_BYTES;
  #announcedBytes = WINDOW_BYTES;
  /** Runs while the client has not acknowledged a change. */
  #check: NodeJS.Timeout | undefined;

  /** @param onIgnored called if the client keeps sending without accepting a smaller window */
  constructor(session: ServerHttp2Session, socket: Socket, onIgnored: () => void) {
    this.#session = session;
    this.#socket = socket;
    this.#onIgnored = onIgnored;
    session.setLocalWindowSize(WINDOW_BYTES);
    session.once('close', () => clearInterval(this.#check));
  }

  begin(): void {
    this.#uploads += 1;
    if (this.#uploads * this.#wantedBytes > WINDOW_BYTES) this.#wantedBytes /= 2;
    this.#announce();
  }

  end(): void {
    this.#uploads -= 1;
    // Growing later than shrinking saves a change per upload when their number is steady.
    while (
      this.#wantedBytes < WINDOW_BYTES &&
      4 * this.#uploads * this.#wantedBytes <= WINDOW_BYTES
    )
      this.#wantedBytes *= 2;
    this.#announce();
  }

  #announce(): void {
    if (this.#check || this.#wantedBytes === this.#announcedBytes || this.#session.destroyed)
      return;
    this.#announcedBytes = this.#wantedBytes;
    // A client acknowledges on receipt, so at most one window of data precedes that.
    const mostBytes = this.#socket.bytesRead + 2 * WINDOW_BYTES;
    this.#check = setInterval(() => {
      if (this.#socket.bytesRead > mostBytes) this.#onIgnored();
    }, CHECK_INTERVAL_MS).unref();
    this.#session.settings({ initialWindowSize: this.#announcedBytes }, (error) => {
      clearInterval(this.#check);
      this.#check = undefined;
      // The only error is the end of the session.
      if (!error) this.#announce();
    });
  }
}
