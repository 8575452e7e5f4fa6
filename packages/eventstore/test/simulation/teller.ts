/**
 * A client outside the simulated node. It learns the outcome of a command only from the response,
 * so it retries with the same id until it gets one.
 */
import type { JournalError } from '@ds/journal';
import { drawInteger, drawOne, type Random } from '@ds/sim';
import {
  type EventStore,
  EventStoreError,
  type Executed,
  type Projection,
  type ReadModel,
} from '../../src/index.ts';
import { type Account, type AccountKind, type Entry, type Moved, TooLittle } from './bank.ts';

/** A command and its response. */
export interface Told {
  readonly stream: string;
  readonly id: string;
  readonly amount: number;
  /** The last version of the account that the teller had seen. */
  readonly known: number;
  readonly executed: Executed<Account, Moved> | undefined;
  readonly refusal: TooLittle | undefined;
}

/** One incarnation of the node, as the tellers see it. */
export interface Branch {
  readonly events: EventStore;
  /** The aggregate types: one shared with other writers, and one exclusive. */
  readonly account: AccountKind;
  readonly purse: AccountKind;
  readonly inline: Projection<Entry>;
  readonly late: Projection<Entry>;
  readonly all: Projection<Entry>;
}

/** An observation of a read model. */
interface Seen {
  readonly branch: Branch;
  readonly model: ReadModel<Entry>;
  readonly stream: string;
  readonly version: number;
}

interface Pending extends Pick<Told, 'stream' | 'id' | 'amount' | 'known'> {
  attempts: number;
}

/** Deleted from time to time. */
export const FLEETING = 'purse/fleeting';

export class Teller {
  readonly told: Told[] = [];
  uncertain = 0;
  deletions = 0;
  rebuilt = 0;
  readonly #name: number;
  readonly #random: Random;
  readonly #known = new Map<string, number>();
  #pending: Pending | undefined;
  #seen: Seen | undefined;
  #made = 0;

  constructor(name: number, random: Random) {
    this.#name = name;
    this.#random = random;
  }

  get isIdle(): boolean {
    return this.#pending === undefined;
  }

  /** Makes one attempt. Rejects if the event store's response is invalid. */
  async step(branch: Branch, mayBegin: boolean): Promise<void> {
    this.#checkSeen(branch);
    if (this.#pending === undefined) {
      if (!mayBegin) return;
      const draw = this.#random();
      if (draw < 0.05) return this.#rebuild(branch);
      if (draw < 0.08) return this.#delete(branch);
      this.#pending = this.#draw();
    }
    const pending = this.#pending;
    pending.attempts += 1;
    if (pending.attempts === 2) this.uncertain += 1;
    const answer = await orFailure(this.#execute(branch, pending));
    if (answer === undefined) return;
    this.#pending = undefined;
    const { stream, id, amount, known } = pending;
    const refusal = answer instanceof TooLittle ? answer : undefined;
    const executed = answer instanceof TooLittle ? undefined : answer;
    this.told.push({ stream, id, amount, known, executed, refusal });
    if (executed === undefined || stream === FLEETING) return;
    this.#known.set(stream, executed.version);
    await this.#look(branch, stream, executed);
  }

  async #execute(
    { events, account, purse }: Branch,
    { stream, id, amount }: Pending,
  ): Promise<Executed<Account, Moved> | TooLittle> {
    const [kind, which] = stream.split('/');
    try {
      return await events.execute(kind === 'purse' ? purse : account, which!, amount, { id });
    } catch (error) {
      if (error instanceof TooLittle) return error;
      throw error;
    }
  }

  /** An acknowledged event is in the inline model immediately, and in the other after waiting. */
  async #look(branch: Branch, stream: string, { version, position }: Executed<Account, Moved>) {
    const { events, inline, all } = branch;
    if (stream.startsWith('purse')) {
      const model = await orFailure(events.model(inline));
      insist(countIn(model, stream) >= version, `inline lacks events of ${stream}`);
    }
    if (this.#random() < 0.5) return;
    const model = await orFailure(events.model(all, { after: position }));
    if (model === undefined) return;
    this.#seen = { branch, model, stream, version };
    this.#checkSeen(branch);
  }

  /** A read model never regresses, except when a crash loses unsynced writes. */
  #checkSeen(branch: Branch): void {
    if (this.#seen?.branch !== branch) return;
    const { model, stream, version } = this.#seen;
    insist(countIn(model, stream) >= version, `a read model lacks events of ${stream}`);
  }

  async #rebuild({ events, inline, late, all }: Branch): Promise<void> {
    const which = drawOne(this.#random, [inline, late, all]);
    try {
      await orFailure(events.rebuild(which));
      this.rebuilt += 1;
    } catch (error) {
      if (!String(error).includes('is already being rebuilt')) throw error;
    }
  }

  async #delete({ events, purse }: Branch): Promise<void> {
    await orFailure(events.delete(purse, 'fleeting'));
    this.deletions += 1;
  }

  #draw(): Pending {
    const random = this.#random;
    const stream = drawOne(random, [
      'account/1',
      'account/1',
      'account/2',
      'purse/1',
      'purse/2',
      FLEETING,
    ]);
    this.#made += 1;
    const id = `${this.#name}-${this.#made}`;
    const known = this.#known.get(stream) ?? 0;
    return { stream, id, amount: drawInteger(random, -12, 10), known, attempts: 0 };
  }
}

/** Returns `undefined` if the outcome is unknown or the node is shutting down. */
async function orFailure<T>(promise: Promise<T>): Promise<T | undefined> {
  try {
    return await promise;
  } catch (error) {
    if (isFailure(error)) return undefined;
    if (error instanceof EventStoreError && error.code === 'EVENTSTORE_CLOSED') return undefined;
    throw error;
  }
}

/** The number of events of `stream` in a read model; `Infinity` if the read fails. */
function countIn(model: ReadModel<Entry> | undefined, stream: string): number {
  try {
    return model === undefined ? Number.POSITIVE_INFINITY : (model.get(stream)?.count ?? 0);
  } catch (error) {
    if (isFailure(error)) return Number.POSITIVE_INFINITY;
    throw error;
  }
}

/** Whether the error comes from an injected fault. */
export function isFailure(error: unknown): boolean {
  const { code = '' } = error as JournalError;
  return code === 'JOURNAL_FAILED' || code.startsWith('STORAGE_');
}

export function insist(isRight: boolean, sentence: string): asserts isRight {
  if (!isRight) throw new Error(sentence);
}
