/**
 * Writers that share one replica id and are intermittently connected to a server. Each switches to
 * a new id when it detects the conflict, as a client would.
 */
import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { Text } from '../../src/index.ts';
import { type Replicable, replicate, type SyncTransport } from '../../src/sync.ts';

export interface Step {
  readonly who: number;
  readonly what: 'type' | 'delete' | 'cut' | 'heal' | 'pass';
  readonly at: number;
  readonly count: number;
}

const SERVER = 'server';
const SHARED = 'shared';
const TWIN = 7;

class Copy {
  text: Text;
  page = '';

  constructor(text: Text) {
    this.text = text;
  }
}

export class SharedIdWriters {
  readonly copies: readonly Copy[];
  readonly #server: Text = new Text({ replica: 0 });
  readonly #clock: ManualClock = new ManualClock();
  readonly #network: MemoryNetwork;
  readonly #wrap: (text: Text) => Replicable;
  /** Every typed character is unique, so that duplicates are detectable. */
  #letter = 0x4e00;
  readonly #typed: Set<string> = new Set();
  readonly #deleted: Set<string> = new Set();
  #pages = 0;

  /** @param wrap injects a planted bug into the writers' updates */
  constructor(count: number, latencyMs: number, wrap: (text: Text) => Replicable = (text) => text) {
    this.#wrap = wrap;
    this.#network = new MemoryNetwork({ clock: this.#clock, latencyMs });
    replicate(this.#server, this.#network.join(SERVER), { clock: this.#clock });
    const origin = new Text({ replica: TWIN });
    origin.insert(0, SHARED);
    const saved = origin.save();
    this.copies = Array.from(
      { length: count },
      () => new Copy(Text.load(saved, { replica: TWIN })),
    );
    for (const copy of this.copies) this.#open(copy);
  }

  do({ who, what, at, count }: Step): void {
    if (what === 'pass') {
      this.#pass(at);
      return;
    }
    const { text, page } = this.copies[who % this.copies.length] as Copy;
    if (what === 'type') {
      const word = Array.from({ length: count }, () => String.fromCharCode((this.#letter += 1)));
      for (const letter of word) this.#typed.add(letter);
      text.insert(at % (text.length + 1), word.join(''));
    } else if (what === 'delete' && text.length > 0) {
      const from = at % text.length;
      const gone = text.slice(from, Math.min(text.length, from + count));
      for (const letter of gone) this.#deleted.add(letter);
      text.delete(from, gone.length);
    } else if (what === 'cut') this.#network.cut(page, SERVER);
    else if (what === 'heal') this.#network.heal(page, SERVER);
  }

  /** Heals all partitions and waits for convergence. Returns the violation, if any. */
  settle(): string | undefined {
    for (const { page } of this.copies) this.#network.heal(page, SERVER);
    this.#pass(30_000);
    const text = `${this.#server}`;
    if (this.copies.some((copy) => `${copy.text}` !== text)) return 'the copies differ';
    for (const letter of this.#typed) {
      const times = text.split(letter).length - 1;
      if (times !== (this.#deleted.has(letter) ? 0 : 1)) return `${letter} stands ${times} times`;
    }
    return undefined;
  }

  #pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += 10) this.#clock.advance(10);
  }

  /** Connects a writer to the server only, like a freshly loaded client. */
  #open(copy: Copy): void {
    this.#pages += 1;
    copy.page = `page-${this.#pages}`;
    const transport = this.#network.join(copy.page);
    const star: SyncTransport = {
      channel: (name, decode) => transport.channel(name, decode),
      peers: () => [...transport.peers()].filter((peer) => peer === SERVER),
      onPeer: (listen) => transport.onPeer((event) => event.peer === SERVER && listen(event)),
    };
    const replicator = replicate(this.#wrap(copy.text), star, {
      clock: this.#clock,
      onRejected: (_from, { code, replica }) => {
        if (code !== 'CRDT_REPLICA_TAKEN' || replica !== copy.text.replica) return;
        replicator.close();
        void transport.close();
        copy.text = copy.text.withNewReplicaId({ replica: 100 + this.#pages });
        this.#open(copy);
      },
    });
  }
}
