/** Random reads and writes of a `Kv`, recorded for the checker. Each write has its own value. */
import type { Kv } from '@ds/kv';
import { checkKv, drawOne, History, type KvInput, type KvOutput, recordKv } from '@ds/sim';
import { codeOf, textOf } from './machine.ts';
import type { Check, Note } from './recording.ts';
import type { Stage } from './stage.ts';

export interface WorkloadOptions {
  /** The nodes that take requests. */
  readonly nodes: readonly string[];
  readonly kvOf: (id: string) => Kv | undefined;
  readonly keys: readonly string[];
  /** The key of a visitor's requests. @default the first */
  readonly visitorKey?: string;
  readonly firstMs: number;
  readonly intervalMs: number;
  /** The share of requests that write. */
  readonly writeShare: number;
}

export class Workload {
  readonly #stage: Stage;
  readonly #options: WorkloadOptions;
  readonly #history = new History<KvInput, KvOutput>();
  /** The keys that have not been read since the repair. That read reveals a lost write. */
  readonly #unverified: Set<string>;
  /** The latest acknowledged value of each key. */
  readonly #acknowledged = new Map<string, number>();
  #lastValue = 0;
  #guarantees: Kv['guarantees'] | undefined;
  /** The note of the first read that returned less than an acknowledged value. */
  #suspectRead: { readonly index: number; readonly missed: string } | undefined;

  constructor(stage: Stage, options: WorkloadOptions) {
    this.#stage = stage;
    this.#options = options;
    this.#unverified = new Set(options.keys);
    const random = stage.world.fork('workload');
    stage.every(options.firstMs, options.intervalMs, async (number) => {
      // Drawn even for an omitted request, so that the others stay the same.
      const [node, key] = [drawOne(random, options.nodes), drawOne(random, options.keys)];
      const isWrite = random() < options.writeShare || number === 1;
      if (isWrite) this.#lastValue += 1;
      if (stage.isRepaired) {
        await Promise.all([...this.#unverified].map((each) => this.#read(node, each)));
      } else if (stage.plan.requests?.includes(number) ?? true) {
        await (isWrite ? this.write(node, key, this.#lastValue) : this.#read(node, key));
      }
    });
  }

  get isVerified(): boolean {
    return this.#unverified.size === 0;
  }

  /** Sends a visitor's request, whose outcome is narrated as prominently as a protocol step. */
  call(node: string, name: string): Promise<void> {
    const { keys, visitorKey: key = keys[0]! } = this.#options;
    const announce = (what: string): void =>
      this.#stage.note('protocol', node, `You ask ${node} to ${what}`, 'violet');
    if (name === 'read') {
      announce(`read ${key}`);
      return this.#read(node, key, 'protocol');
    }
    this.#lastValue += 1;
    announce(`write ${key} = ${this.#lastValue}`);
    return this.write(node, key, this.#lastValue, 'protocol');
  }

  write(node: string, key: string, value: number, kind: Note['kind'] = 'request'): Promise<void> {
    return this.#request(node, `write ${key} = ${value}`, kind, async (kv) => {
      await kv.put(key, `${value}`);
      this.#acknowledged.set(key, Math.max(value, this.#acknowledged.get(key) ?? 0));
      this.#stage.note(kind, node, `${node} wrote ${key} = ${value}`, 'good');
    });
  }

  #read(node: string, key: string, kind: Note['kind'] = 'request'): Promise<void> {
    const isFinal = this.#stage.isRepaired;
    const acknowledged = this.#acknowledged.get(key) ?? 0;
    return this.#request(node, `read ${key}`, kind, async (kv) => {
      const entry = await kv.get(key);
      if (isFinal) this.#unverified.delete(key);
      const value = entry && Number(textOf(entry.value));
      const text = `${node} read ${key} ${value === undefined ? 'as absent' : `= ${value}`}`;
      this.#stage.note(kind, node, text, 'good');
      if ((value ?? 0) < acknowledged) {
        const index = this.#stage.notes.length - 1;
        this.#suspectRead ??= { index, missed: `${key} = ${acknowledged}` };
      }
    });
  }

  async #request(
    node: string,
    what: string,
    kind: Note['kind'],
    call: (kv: Kv) => Promise<void>,
  ): Promise<void> {
    const kv = this.#options.kvOf(node);
    if (kv === undefined) return;
    this.#guarantees = kv.guarantees;
    try {
      await call(recordKv(kv, this.#history, node));
    } catch (error) {
      const isUncertain = codeOf(error) === 'KV_UNCERTAIN';
      const text = isUncertain ? `cannot tell whether it could ${what}` : `could not ${what}`;
      this.#stage.note(kind, node, `${node} ${text}`, 'warn');
    }
  }

  /** Checks the history against the guarantees that the store declares. */
  check(): Check {
    const { operations } = this.#history;
    const guarantees = this.#guarantees;
    if (guarantees === undefined) {
      return { property: 'Consistency', holds: false, detail: 'No node took a request.' };
    }
    const isLinearizable = guarantees.reads[0] === 'linearizable';
    const property = isLinearizable ? 'Linearizability' : 'Quorum consistency';
    const { verdict, violations } = checkKv(operations, guarantees);
    if (verdict === 'kept') {
      const detail = `In ${operations.length} requests, no read missed an acknowledged write.`;
      return { property, holds: true, detail };
    }
    const detail = this.#explain() ?? violations[0]?.message ?? 'The checker reached its limit.';
    return { property, holds: false, detail };
  }

  /**
   * Marks the first read that returned less than an acknowledged value. Concurrent writes can make
   * such a read legal, so this only explains a violation that the checker has found.
   */
  #explain(): string | undefined {
    if (this.#suspectRead === undefined) return undefined;
    const { notes } = this.#stage;
    const { index, missed } = this.#suspectRead;
    const text = `Node ${notes[index]!.text}, although ${missed} was already acknowledged`;
    notes[index] = { ...notes[index]!, kind: 'protocol', text, tone: 'bad' };
    return `${text}.`;
  }
}
