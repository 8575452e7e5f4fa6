/**
 * Requests whose key state may be larger than a message.
 *
 * The size limit of a key is set so that the concurrent states of the founding N replicas fit one
 * message together. After a view has raised N, their join may not. Then:
 *
 * 1. The sender holds the state, and sends the message without it, in an envelope.
 * 2. The receiver fetches the state in chunks, puts it back, and validates the whole message.
 *
 * To the sessions above, that is only a delayed message. One that fits travels unchanged.
 */
import type { Timer } from '@ds/clock';
import { among, anything, checked, natural, sized, tuple, within } from '@ds/internal/calls';
import type { Requests } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { openRequests } from '../peer-requests.ts';
import { decodeRequest, decodeResponse, type Request, type Response } from './messages.ts';
import type { Settings } from './options.ts';

type Envelope = ['chunked', id: number, length: number, message: unknown];
type ChunkRequest = ['chunk', id: number, offset: number];

interface Held {
  readonly state: Uint8Array;
  readonly expiry: Timer;
}

/** For all peers together. The states of 15 replicas and a hint have less than 8 MiB. */
const MAX_HELD_BYTES = 32 * 2 ** 20;
/** The most that `Requests` adds to a message. */
const FRAME_BYTES = 128;
const NOTHING = /* @__PURE__ */ new Uint8Array(0);

const envelope = tuple(among('chunked'), natural, within(1, MAX_HELD_BYTES), anything);
const chunkRequest = tuple(among('chunk'), natural, natural);
const isEnvelope = (plain: unknown): plain is Envelope => envelope(plain);
const isChunkRequest = (plain: unknown): plain is ChunkRequest => chunkRequest(plain);

export class ChunkedRequests {
  readonly #settings: Settings;
  readonly #requests: Requests<Request | Envelope | ChunkRequest, unknown>;
  readonly #held = new Map<number, Held>();
  #heldBytes = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#requests = openRequests(
      settings,
      settings.name,
      (plain) => (isEnvelope(plain) || isChunkRequest(plain) ? plain : decodeRequest(plain)),
      (plain) => plain,
    );
  }

  async request(to: string, request: Request, timeoutMs: number): Promise<Response> {
    const reply = await this.#requests.request(to, this.#wrap(request), { timeoutMs });
    return decodeResponse(isEnvelope(reply) ? await this.#unwrap(to, reply) : reply);
  }

  serve(handle: (from: string, request: Request) => Promise<Response>): void {
    this.#requests.serve(async (from, body) => {
      if (isChunkRequest(body)) return this.#chunk(body);
      const request = isEnvelope(body) ? decodeRequest(await this.#unwrap(from, body)) : body;
      return this.#wrap(await handle(from, request));
    });
  }

  close(): void {
    this.#requests.close();
    for (const id of this.#held.keys()) this.#release(id);
  }

  /** Step 1. */
  #wrap<Message extends Request | Response>(message: Message): Message | Envelope {
    const { transport, clock, random, timeoutMs, maxStateBytes } = this.#settings;
    const state = leadingState(message.at(-1));
    if (state === undefined || state.length <= maxStateBytes) return message;
    const fits = measurePlain(message) + FRAME_BYTES <= transport.maxMessageBytes;
    if (fits || this.#requests.isClosed()) return message;
    if (this.#heldBytes + state.length > MAX_HELD_BYTES) {
      throw new Error(`${this.#heldBytes} bytes of large keys are already in transit; retry`);
    }
    // Random, so that a request from before a restart gets no chunk of another state.
    const id = Math.floor(random() * 2 ** 48);
    this.#held.set(id, { state, expiry: clock.setTimer(timeoutMs, () => this.#release(id)) });
    this.#heldBytes += state.length;
    return ['chunked', id, state.length, withState(message, NOTHING)];
  }

  /** Step 2. */
  async #unwrap(sender: string, [, id, length, message]: Envelope): Promise<unknown> {
    const { timeoutMs } = this.#settings;
    const state = new Uint8Array(length);
    for (let offset = 0; offset < length;) {
      const reply = await this.#requests.request(sender, ['chunk', id, offset], { timeoutMs });
      const chunk = checked<Uint8Array>('chunk', reply, sized(1, length - offset));
      state.set(chunk, offset);
      offset += chunk.length;
    }
    return withState(checked('chunked message', message, Array.isArray), state);
  }

  #chunk([, id, offset]: ChunkRequest): Uint8Array {
    const state = this.#held.get(id)?.state;
    if (state === undefined) throw new Error('the transfer of a large key has expired; retry');
    const end = offset + Math.floor(this.#settings.transport.maxMessageBytes / 2);
    if (end >= state.length) this.#release(id);
    return state.subarray(offset, end);
  }

  #release(id: number): void {
    const { state, expiry } = this.#held.get(id)!;
    expiry.cancel();
    this.#held.delete(id);
    this.#heldBytes -= state.length;
  }
}

/**
 * A state above `maxStateBytes` is alone in its batch or page. So it ends the first innermost list
 * of the payload: `[state]`, `[[key, state]]` or `[[[key, state]], more]`.
 */
function leadingState(payload: unknown): Uint8Array | undefined {
  if (!Array.isArray(payload)) return undefined;
  if (Array.isArray(payload[0])) return leadingState(payload[0]);
  const last: unknown = payload.at(-1);
  return last instanceof Uint8Array ? last : undefined;
}

/** A copy of `message` with another leading state. */
function withState(message: readonly unknown[], state: Uint8Array): unknown[] {
  const replaceIn = (list: unknown[]): unknown[] =>
    Array.isArray(list[0]) ? list.with(0, replaceIn(list[0])) : list.with(-1, state);
  return message.with(-1, replaceIn(checked('chunked payload', message.at(-1), Array.isArray)));
}
