/** An in-memory network on a manual clock that loses, duplicates and delays messages. */
import { ManualClock } from '@ds/clock/memory';
import { copyPlain, type Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';

export interface Sent {
  readonly from: string;
  readonly message: unknown[];
  /** Sends the message again. */
  replay(): void;
}

export class FaultyNetwork {
  readonly clock: ManualClock = new ManualClock();
  readonly errors: unknown[] = [];
  readonly network: MemoryNetwork = new MemoryNetwork({
    clock: this.clock,
    maxMessageBytes: 32 * 1024,
    onHandlerError: (error) => this.errors.push(error),
  });
  readonly sent: Sent[] = [];
  /** The probability of each fault. */
  faultRate = 0;
  drops: (sent: Sent) => boolean = () => false;
  #seed: number;

  constructor(seed = 1) {
    this.#seed = seed * 7919;
  }

  readonly random = (): number => {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  };

  join(id: string): Transport {
    const transport = this.network.join(id);
    const open = transport.channel.bind(transport);
    transport.channel = (name, decode) => {
      const channel = open(name, decode);
      const send = channel.send.bind(channel);
      channel.send = (to, original) => {
        const message = copyPlain(original);
        const replay = (): void => void (channel.isClosed() || send(to, message));
        const sent = { from: id, message: message as unknown[], replay };
        this.sent.push(sent);
        if (this.drops(sent) || this.random() < this.faultRate) return 'queued';
        if (this.random() < this.faultRate) this.clock.setTimer(this.random() * 200, replay);
        if (this.random() >= this.faultRate) return send(to, message);
        this.clock.setTimer(this.random() * 20, replay);
        return 'queued';
      };
      return channel;
    };
    return transport;
  }

  messages(tag: string): Sent[] {
    return this.sent.filter(({ message }) => message[0] === tag);
  }

  /** Advances time until `condition` holds. */
  async until(condition: () => boolean): Promise<void> {
    const deadline = this.clock.monotonic() + 60_000;
    while (!condition()) {
      if (this.errors.length > 0) throw this.errors[0];
      if (this.clock.monotonic() > deadline) throw new Error('the scenario is stuck');
      this.clock.advance(5);
      await new Promise(setImmediate);
    }
  }

  pass(ms: number): Promise<void> {
    const end = this.clock.monotonic() + ms;
    return this.until(() => this.clock.monotonic() >= end);
  }

  async settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = (): void => {
      isSettled = true;
    };
    promise.then(done, done);
    await this.until(() => isSettled);
    return promise;
  }
}
