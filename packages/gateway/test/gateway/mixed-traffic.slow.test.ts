/**
 * A model test of slow and long requests. Each seed mixes long polls, slow readers and writers,
 * event streams, and backends that close or hang, over both protocols on a route that hedges.
 *
 * The sockets are real, but timers fire only when a step advances the time. A request that is
 * answered within a step has therefore waited for no timeout, and for no other request.
 *
 * The model is a count of the slots that callers hold. Its properties:
 * 1. Every byte arrives.
 * 2. A request reaches a backend, and a short one is answered, while a slot is free.
 * 3. A request reaches a backend once, and at most one other backend. Long polls get no more copies
 *    than hedging has credit for.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { drawInteger, drawOne, type Random, seededRandom } from '@ds/sim';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { backend, open, settingsFor } from '../support/fixtures.ts';
import { type Caller, callerOf, PROTOCOLS, tlsGateways } from '../support/protocols.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '0' } = process.env;
const SEEDS = DS_SEED
  ? [Number(DS_SEED)]
  : Array.from({ length: Math.ceil(60 * Number(DS_SEEDS)) }, (_, at) => +DS_FIRST_SEED + at + 1);
const STEPS = 60;
const SLOTS_PER_BACKEND = 100;
const REQUESTS_PER_USER = 6;
/** Less than the default timeout, so that no long poll is retried. */
const MAX_ELAPSED_MS = 25_000;
const STUCK_AFTER_MS = 120_000;
const BYTES = Buffer.from(Array.from({ length: 2 ** 20 }, (_, at) => (at * 31 + (at >> 8)) % 251));

interface User extends Caller {
  open: number;
}

interface Exchange {
  readonly name: string;
  readonly kind: string;
  readonly serve: (response: ServerResponse, request: IncomingMessage) => void;
  /** One for each time that a backend has received it. */
  readonly responses: ServerResponse[];
  /** Whether it may hold a slot. */
  isWaiting: boolean;
  isDone: boolean;
}

const coverage = { copies: 0, evictions: 0, lastSlots: 0, hangs: 0, downloads: 0 };

class Traffic {
  readonly #random: Random;
  readonly #exchanges = new Map<string, Exchange>();
  readonly #users: User[] = [];
  /** Each moves one slow transfer on, and returns false once that has ended. */
  #transfers: (() => boolean)[] = [];
  #failure: unknown;
  #url = '';
  #slots = 0;
  #elapsedMs = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  async run(): Promise<void> {
    await this.#open();
    const steps = [
      () => this.#poll(drawInteger(this.#random, 1, 20)),
      () => this.#poll(this.#freeSlots - 1),
      () => this.#answerPolls(this.#random()),
      () => this.#short(),
      () => this.#short(),
      () => this.#download(),
      () => this.#upload(),
      () => this.#events(),
      () => this.#faulty(),
      () => this.#passTime(),
      () => this.#passTime(),
    ];
    for (let step = 0; step < STEPS; step += 1) {
      await drawOne(this.#random, steps)();
      this.#moveTransfers();
    }
    await this.#finish();
    this.#checkCopies();
  }

  async #open(): Promise<void> {
    const serve = (request: IncomingMessage, response: ServerResponse): void => {
      const exchange = this.#exchanges.get(request.url!)!;
      exchange.responses.push(response);
      exchange.serve(response, request);
    };
    const count = drawInteger(this.#random, 2, 3);
    const backends = await Promise.all(Array.from({ length: count }, () => backend(serve)));
    const routes = { '/': { service: 'shop', public: true, retry: { hedgeAfterMs: 2_000 } } };
    // A health check would time out whenever the time jumps.
    const shop = { backends, healthCheck: false } as const;
    this.#url = (await open(settingsFor(shop, {}, { routes, gateways: tlsGateways() }))).url;
    this.#slots = count * SLOTS_PER_BACKEND;
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => {
      vi.useRealTimers();
      for (const { responses } of this.#all()) for (const each of responses) each.destroy();
    });
  }

  get #freeSlots(): number {
    return this.#slots - this.#all().filter(({ isWaiting }) => isWaiting).length;
  }

  #all(kind?: string): Exchange[] {
    return [...this.#exchanges.values()].filter((each) => !kind || each.kind === kind);
  }

  /** A user who may send another request, usually one with others open. */
  #user(): User {
    const ready = this.#users.filter(({ open }) => open < REQUESTS_PER_USER);
    if (ready.length > 2) return drawOne(this.#random, ready);
    const user = { ...callerOf(drawOne(this.#random, PROTOCOLS), this.#url), open: 0 };
    this.#users.push(user);
    return user;
  }

  /** Sends a request whose response must be `expected`. `pause` runs before each read of it. */
  #begin(
    kind: string,
    method: string,
    serve: Exchange['serve'],
    expected: Buffer,
    pause?: () => Promise<void>,
  ) {
    const name = `/${kind}/${this.#exchanges.size}`;
    const exchange: Exchange = { name, kind, serve, responses: [], isWaiting: true, isDone: false };
    this.#exchanges.set(name, exchange);
    const user = this.#user();
    user.open += 1;
    const { upload, answer } = user.begin({ method, path: name });
    const receive = async (): Promise<void> => {
      const { status, body } = await answer;
      exchange.isWaiting = false;
      const parts: Buffer[] = [];
      for await (const part of body) {
        parts.push(part);
        await pause?.();
      }
      const received = Buffer.concat(parts);
      expect([status, received.length], name).toEqual([200, expected.length]);
      expect(received.equals(expected), name).toBe(true);
      user.open -= 1;
      exchange.isDone = true;
    };
    receive().catch((cause) => (this.#failure ??= new Error(`${name} failed`, { cause })));
    if (method === 'GET') upload.end();
    return { exchange, upload };
  }

  #bytes(min: number, max: number): Buffer {
    return BYTES.subarray(-drawInteger(this.#random, min, max));
  }

  /** Waits for the sockets, while the time stands still. */
  async #until(what: string, holds: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + STUCK_AFTER_MS;
    while (!holds() && !this.#failure) {
      if (performance.now() > deadlineMs) {
        const open = this.#all().filter(({ isDone }) => !isDone);
        const names = open.map(({ name, responses }) => `${name} (sent ${responses.length} times)`);
        throw new Error(`stuck until ${what}; open: ${names.slice(0, 5).join(', ')}`);
      }
      await nextTurn();
    }
    if (this.#failure) throw this.#failure;
  }

  async #poll(count: number): Promise<void> {
    const length = Math.min(count, this.#freeSlots);
    const begin = () => this.#begin('poll', 'GET', () => {}, Buffer.from('news')).exchange;
    const polls = Array.from({ length }, begin);
    await this.#until('the polls arrive', () => polls.every((it) => it.responses.length > 0));
  }

  async #answerPolls(share: number): Promise<void> {
    const polls = this.#all('poll').filter(({ isDone }) => this.#random() < share && !isDone);
    for (const { responses } of polls) {
      if (responses[1]?.destroyed) coverage.evictions += 1;
      for (const response of responses) response.end('news');
    }
    await this.#until('the polls end', () => polls.every(({ isDone }) => isDone));
  }

  async #short(): Promise<void> {
    if (this.#freeSlots === 0) return;
    if (this.#freeSlots === 1) coverage.lastSlots += 1;
    const body = this.#bytes(1, 2_000);
    const method = drawOne(this.#random, ['GET', 'POST']);
    const { exchange, upload } = this.#begin('short', method, (it) => it.end(body), body);
    if (method === 'POST') upload.end('message');
    await this.#until(`${exchange.name} is answered`, () => exchange.isDone);
  }

  /** The backend sends everything and closes, and the caller reads one piece per step. */
  async #download(): Promise<void> {
    if (this.#freeSlots === 0) return;
    const body = this.#bytes(70_000, 700_000);
    const headers = drawOne(this.#random, [{ 'content-length': body.length }, {}]);
    const serve: Exchange['serve'] = (response, { socket }) =>
      response.writeHead(200, headers).end(body, () => socket.end());
    let read = (): void => {};
    const pause = () => new Promise<void>((resolve) => (read = resolve));
    const { exchange } = this.#begin('download', 'GET', serve, body, pause);
    this.#transfers.push(() => {
      read();
      return !exchange.isDone;
    });
    coverage.downloads += 1;
    await this.#until(`${exchange.name} starts`, () => !exchange.isWaiting);
  }

  async #upload(): Promise<void> {
    if (this.#freeSlots === 0) return;
    const body = this.#bytes(1, 300_000);
    const echo: Exchange['serve'] = async (response, request) =>
      response.end(await buffer(request));
    const { upload } = this.#begin('upload', 'PUT', echo, body);
    this.#writeSlowly(body, upload);
  }

  async #events(): Promise<void> {
    if (this.#freeSlots === 0) return;
    const body = this.#bytes(1, 20_000);
    const serve: Exchange['serve'] = (response) =>
      response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    const { exchange } = this.#begin('events', 'GET', serve, body);
    await this.#until(`${exchange.name} starts`, () => !exchange.isWaiting);
    this.#writeSlowly(body, exchange.responses[0]!);
  }

  #writeSlowly(body: Buffer, sink: NodeJS.WritableStream): void {
    const pieceBytes = Math.ceil(body.length / drawInteger(this.#random, 1, 30));
    let at = 0;
    this.#transfers.push(() => {
      sink.write(body.subarray(at, (at += pieceBytes)));
      if (at >= body.length) sink.end();
      return at < body.length;
    });
  }

  /** The first backend hangs or closes the connection, and the second answers. */
  async #faulty(): Promise<void> {
    if (this.#freeSlots === 0) return;
    const kind = drawOne(this.#random, ['hang', 'close']);
    const body = this.#bytes(1, 2_000);
    const serve: Exchange['serve'] = (response) => {
      if (exchange.responses.length > 1) response.end(body);
      else if (kind === 'close') response.destroy();
    };
    const { exchange } = this.#begin(kind, 'GET', serve, body);
    if (kind === 'hang') coverage.hangs += 1;
    await this.#until(`${exchange.name} arrives`, () => exchange.responses.length > 0);
  }

  async #passTime(): Promise<void> {
    const ms = drawInteger(this.#random, 100, 3_000);
    if (this.#elapsedMs + ms > MAX_ELAPSED_MS) return;
    this.#elapsedMs += ms;
    await this.#advance(ms);
  }

  async #advance(ms: number): Promise<void> {
    const deliver = async (): Promise<void> => {
      for (let turn = 0; turn < 20; turn += 1) await nextTurn();
    };
    await deliver();
    // In one jump, a retry could be hedged before the sockets have delivered its response.
    for (let left = ms; left > 0; left -= 500) {
      await vi.advanceTimersByTimeAsync(Math.min(left, 500));
      await deliver();
    }
  }

  #moveTransfers(): void {
    this.#transfers = this.#transfers.filter((move) => move());
  }

  async #finish(): Promise<void> {
    await this.#answerPolls(1);
    await this.#until('the transfers end', () => {
      this.#moveTransfers();
      return this.#transfers.length === 0;
    });
    // A hung request that got no copy is retried after its timeout.
    const isOver = (): boolean => this.#all().every(({ isDone }) => isDone);
    for (let second = 0; second < 35 && !isOver(); second += 1) await this.#advance(1_000);
    await this.#until('every request ends', isOver);
  }

  #checkCopies(): void {
    for (const { name, kind, responses } of this.#all()) {
      const backends = responses.map(({ req }) => req.headers.host);
      expect(new Set(backends).size, name).toBe(backends.length);
      expect(backends.length, name).toBeLessThanOrEqual(kind === 'upload' ? 1 : 2);
    }
    const copies = this.#all('poll').filter(({ responses }) => responses.length > 1).length;
    // The initial credit, and one for each copy that has beaten a faulty backend.
    const faults = this.#all('hang').length + this.#all('close').length;
    expect(copies).toBeLessThanOrEqual(3 + faults);
    coverage.copies += copies;
  }
}

it.each(SEEDS)('mixed traffic is served whole and without needless waits: DS_SEED=%i', (seed) =>
  new Traffic(seed).run(),
);

afterAll(() => {
  if (SEEDS.length < 6) return;
  expect(Object.entries(coverage).filter(([, count]) => count === 0)).toEqual([]);
});
