/**
 * Splits a frame into (channel, message) pairs. See frame-writer.ts for the format.
 *
 * Messages are delivered as they are decoded, so a large frame is never held in decoded form. If a
 * frame is malformed partway, the earlier messages have already been delivered. That is safe
 * because frame boundaries carry no meaning.
 *
 * Invariant: every delivered message is plain data of at most `maxMessageBytes`.
 */

import type { Codec } from './codec.ts';
import { MAX_NUMBERED_CHANNELS } from './frame-writer.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { ProtocolError } from './protocol-error.ts';

const MAX_NAME_BYTES = 64;

export interface FrameReaderOptions {
  readonly codec: Codec;
  readonly maxMessageBytes: number;
  /** Returns false to discard the rest of the frame. */
  readonly deliver: (channel: string, plain: unknown) => boolean;
  /** Whether a channel's messages may hold views of the frame. @default none may */
  readonly acceptsViews?: ((channel: string) => boolean) | undefined;
}

export class FrameReader {
  readonly #plain: MsgpackReader;
  readonly #names: string[] = [];
  readonly #maxMessageBytes: number;
  readonly #deliver: (channel: string, plain: unknown) => boolean;
  readonly #acceptsViews: FrameReaderOptions['acceptsViews'];

  constructor({ codec, maxMessageBytes, deliver, acceptsViews }: FrameReaderOptions) {
    this.#acceptsViews = acceptsViews;
    this.#plain = new MsgpackReader(codec);
    this.#maxMessageBytes = maxMessageBytes;
    this.#deliver = deliver;
  }

  /** @throws {ProtocolError} for an invalid frame. The caller must close the connection. */
  read(frame: Uint8Array): void {
    const plain = this.#plain;
    plain.load(frame);
    try {
      while (!plain.done) {
        const channel = this.#channel();
        const start = plain.position;
        plain.yieldsViews = this.#acceptsViews?.(channel) === true;
        const message = plain.read();
        if (plain.position - start > this.#maxMessageBytes) {
          throw new ProtocolError('too-large', `a message exceeds ${this.#maxMessageBytes} bytes`);
        }
        if (!this.#deliver(channel, message)) return;
      }
    } finally {
      plain.unload();
    }
  }

  #channel(): string {
    const start = this.#plain.position;
    const channel = this.#plain.read();
    if (typeof channel === 'number') {
      const name = this.#names[channel];
      if (name !== undefined) return name;
    } else if (typeof channel === 'string' && channel !== '') {
      if (this.#plain.position - start <= MAX_NAME_BYTES + 2) {
        if (this.#names.length < MAX_NUMBERED_CHANNELS) this.#names.push(channel);
        return channel;
      }
    }
    throw new ProtocolError('bad-frame', 'invalid channel in frame');
  }
}
