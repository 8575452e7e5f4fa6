/** Tells a silent connection from a busy one, on which a command waits behind many others. */
import type { Connection } from './clients.ts';

export class WatchedConnection implements Connection {
  readonly #connection: Connection;
  #unanswered = 0;
  /** Whether a reply or an invalidation has arrived in this interval. */
  #hasDelivered = false;
  #bytesAtStart: number | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Whether the server owes a reply, and has sent nothing since {@link startInterval}. */
  get isSilent(): boolean {
    if (this.#unanswered === 0 || this.#hasDelivered) return false;
    return this.#connection.bytesRead?.() === this.#bytesAtStart;
  }

  startInterval(): void {
    this.#hasDelivered = false;
    this.#bytesAtStart = this.#connection.bytesRead?.();
  }

  connect(): Promise<unknown> {
    return this.#connection.connect();
  }

  send(command: string[]): Promise<unknown> {
    const reply = this.#connection.send(command);
    this.#unanswered += 1;
    reply.then(this.#onReply, this.#onReply);
    return reply;
  }

  onInvalidation(listener: (keys: unknown) => void): Promise<unknown> {
    return this.#connection.onInvalidation((keys) => {
      this.#hasDelivered = true;
      listener(keys);
    });
  }

  readonly #onReply = (): void => {
    this.#unanswered -= 1;
    this.#hasDelivered = true;
  };
}
