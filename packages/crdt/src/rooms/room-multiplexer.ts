/** Multiplexes a client's open rooms over one transport channel. */
import type { RoomChannel, RoomMessage, RoomTransport } from './room-message.ts';
import { CHANNEL, decodeRoomMessage } from './room-message.ts';

type Handler = (from: string, message: RoomMessage) => void;

const multiplexers: WeakMap<RoomTransport, RoomMultiplexer> = new WeakMap();

export class RoomMultiplexer {
  readonly #transport: RoomTransport;
  readonly #channel: RoomChannel;
  readonly #rooms: Map<string, Handler> = new Map();

  static of(transport: RoomTransport): RoomMultiplexer {
    return multiplexers.getOrInsertComputed(transport, () => new RoomMultiplexer(transport));
  }

  private constructor(transport: RoomTransport) {
    this.#transport = transport;
    this.#channel = transport.channel(CHANNEL, decodeRoomMessage);
    this.#channel.onMessage((from, message) => {
      const { room, kind } = message;
      const handler = this.#rooms.get(room);
      if (handler !== undefined) handler(from, message);
      // The server has missed the `leave`, and still counts the room towards this client's limit.
      else if (kind === 'exchange') this.send(from, { room, kind: 'leave' });
    });
  }

  /** Routes the messages of `room` to `handler`. */
  enter(room: string, handler: Handler): void {
    if (this.#rooms.has(room)) {
      throw new TypeError(`joinRoom: '${room}' is already joined on this transport; leave() first`);
    }
    this.#rooms.set(room, handler);
  }

  leave(room: string): void {
    this.#rooms.delete(room);
    if (this.#rooms.size > 0) return;
    this.#channel.close();
    multiplexers.delete(this.#transport);
  }

  send(to: string, message: RoomMessage): unknown {
    return this.#channel.send(to, message);
  }
}
