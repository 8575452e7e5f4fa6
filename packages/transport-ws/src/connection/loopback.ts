/**
 * A channel table that routes a node's messages to itself through a {@link Loopback}, and all
 * others through the transport's connections.
 */
import { Loopback, type LoopbackOptions } from '@ds/internal/frames';
import {
  ChannelTable,
  type ChannelTableOptions,
  type NodeId,
  type SendResult,
} from '@ds/transport';

export interface LoopbackTableOptions
  extends Pick<LoopbackOptions, 'clock' | 'maxQueuedBytes'>,
    Pick<ChannelTableOptions, 'maxMessageBytes' | 'onHandlerError'> {
  readonly self: NodeId;
}

/** Accepts messages for one destination. */
export interface Route {
  submit(channel: string, message: unknown, bytes: number): SendResult;
}

export class LoopbackTable extends ChannelTable {
  readonly #loopback: Loopback;

  /** `routeTo` returns undefined for a node that is currently unreachable. */
  constructor(
    options: LoopbackTableOptions,
    routeTo: (node: NodeId) => Route | undefined,
    onRejected: ChannelTableOptions['onRejected'],
  ) {
    const { self, clock, maxQueuedBytes, maxMessageBytes, onHandlerError } = options;
    const loopback = new Loopback({
      clock,
      maxQueuedBytes,
      deliver: (channel, plain) => this.deliver(self, channel, plain),
      drained: () => this.drain(self),
    });
    super({
      maxMessageBytes,
      onHandlerError,
      onRejected,
      submit: (to, channel, message, bytes) => {
        const route = to === self ? loopback : routeTo(to);
        return route?.submit(channel, message, bytes) ?? 'unreachable';
      },
    });
    this.#loopback = loopback;
  }

  override close(): void {
    super.close();
    this.#loopback.close();
  }
}
