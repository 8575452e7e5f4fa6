/** The payment provider. It ignores a repeated call, and a charge after its refund. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { ProviderCall } from './shop/checkout.ts';
import type { Event } from './shop/rules.ts';

/** Long enough that stops and kills meet running steps. */
const LATENCY_MS = 100;

export class Provider implements AsyncDisposable {
  readonly #calls: ProviderCall[] = [];
  /** The references for which a charge was asked. */
  readonly asked: Set<string> = new Set();
  readonly charged: Set<string> = new Set();
  readonly #refunded = new Set<string>();
  readonly #server = createServer((request, response) => {
    const answer = (body: string): void => {
      const isPaid = this.#take(request.url!, JSON.parse(body));
      setTimeout(() => response.end(`${isPaid}`), LATENCY_MS);
    };
    // A killed node may have sent only a part of its request.
    text(request).then(answer, () => response.destroy());
  });

  /** Resolves with its URL. */
  async listen(): Promise<string> {
    this.#server.keepAliveTimeout = 0;
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** The most calls that began within any one second. */
  peakRate(event: Event): number {
    const times = this.#calls.filter((call) => call.event === event).map(({ atMs }) => atMs);
    const within = (fromMs: number) => times.filter((ms) => ms >= fromMs && ms < fromMs + 1_000);
    return Math.max(...times.map((fromMs) => within(fromMs).length));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await this.#server[Symbol.asyncDispose]();
  }

  #take(path: string, call: ProviderCall): boolean {
    const { reference, card } = call;
    this.#calls.push(call);
    if (path === '/refund') {
      this.#refunded.add(reference);
      this.charged.delete(reference);
    } else {
      this.asked.add(reference);
      if (card === 'good' && !this.#refunded.has(reference)) this.charged.add(reference);
    }
    return this.charged.has(reference);
  }
}
