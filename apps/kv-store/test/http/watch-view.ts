/** A copy of the store that a watch keeps up to date, and that reports why it stopped. */
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { isUnavailable } from './ask.ts';

/** Below the tests' timeouts, so that a stalled watch fails with its state. */
const STALL_TIMEOUT_MS = 45_000;

export class WatchView implements Disposable {
  readonly map: Map<string, string> = new Map();
  /** The version of the initial state, then of each change. */
  readonly versions: number[] = [];
  /** Number of 503 and 504 responses, which a node sends while it cannot reach a leader. */
  refusals = 0;
  readonly #url: string;
  readonly #closed = new AbortController();
  #failure: Error | undefined;

  constructor(url: string, prefix: string) {
    this.#url = `${url}/watch?prefix=${encodeURIComponent(prefix)}`;
    this.#follow().catch((error: Error) => {
      this.#failure = error;
    });
  }

  /** Resolves when `isReached` holds. Rejects if the watch ends or stalls before that. */
  async until(goal: string, isReached: () => boolean): Promise<void> {
    const timeout = AbortSignal.timeout(STALL_TIMEOUT_MS);
    while (!isReached()) {
      if (this.#failure !== undefined || timeout.aborted) {
        const why = this.#failure?.message ?? `timed out after ${STALL_TIMEOUT_MS} ms`;
        const state = `${this.refusals} refusals, last versions [${this.versions.slice(-5)}]`;
        throw new Error(`${this.#url} did not deliver ${goal}: ${why}; ${state}`, {
          cause: this.#failure,
        });
      }
      await wait(10);
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  /** Never reconnects an accepted watch: the new initial state would hide a missed change. */
  async #follow(): Promise<never> {
    const response = await this.#open();
    let rest = '';
    for await (const chunk of response.setEncoding('utf8')) {
      const events = (rest + chunk).split('\n\n');
      rest = events.pop()!;
      for (const event of events) this.#take(event);
    }
    throw new Error('the node ended the watch');
  }

  async #open(): Promise<IncomingMessage> {
    const { signal } = this.#closed;
    for (;;) {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(this.#url, { signal, agent: false }, resolve).on('error', reject).end();
      });
      const { statusCode } = response;
      if (statusCode === 200) return response;
      const problem = await text(response);
      if (!isUnavailable(statusCode)) throw new Error(`status ${statusCode}, ${problem}`);
      this.refusals += 1;
      await wait(50, undefined, { signal });
    }
  }

  #take(block: string): void {
    // A keep-alive comment.
    if (block === ':') return;
    const [, event, data] = /^event: (put|delete|current)\ndata: (.*)$/.exec(block) ?? [];
    if (data === undefined) throw new Error(`unexpected event ${JSON.stringify(block)}`);
    const { key, value, version } = JSON.parse(data);
    if (event === 'put') this.map.set(key, value);
    if (event === 'delete') this.map.delete(key);
    if (event === 'current' || this.versions.length > 0) this.versions.push(version);
  }
}
