/**
 * What the shop has acknowledged, and what its outside services have seen. The ledger lies outside the
 * simulated processes, so no fault changes it. It also plays those services.
 */
import { type Clock, sleep } from '@ds/clock';
import type { World } from '@ds/sim';
import type { Payments } from '../../../tutorial/payments.ts';
import { tenantOf } from './later-rules.ts';
import { type Mailer, STATEMENTS_AT_A_TIME } from './later-sagas.ts';

export type Check = 'seats' | 'index' | 'limit' | 'fairness' | 'loss';

export function violation(check: Check, message: string): Error {
  return new Error(`${check}: ${message.slice(0, 500)}`);
}

/** A call for a saga, or a request under a key of the rate limiter. */
export interface Call {
  readonly id: string;
  readonly atMs: number;
}

/** A time in which a node is stopping, down or starting, or is joining or leaving. A restore stops all. */
export interface Absence {
  readonly cause: 'plan' | 'crash' | 'restore';
  readonly fromMs: number;
  /** Infinity while it lasts. */
  toMs: number;
}

/** The times of the first acknowledgements, by id. */
type Acknowledged = Map<string, number>;

export class Ledger {
  readonly acknowledged: Record<'accounts' | 'events' | 'holds' | 'sagas' | 'sales', Acknowledged> =
    {
      accounts: new Map(),
      events: new Map(),
      holds: new Map(),
      sagas: new Map(),
      sales: new Map(),
    };
  /** The amounts that the provider has charged and not refunded, by reference. */
  readonly charges = new Map<string, { amount: number; atMs: number }>();
  /** The charges of which a restore may have made the shop lose all record. */
  readonly chargesAfterBackup = new Set<string>();
  readonly providerCalls: Call[] = [];
  readonly allowedRequests: Call[] = [];
  readonly absences: Absence[] = [];
  /** The times at which the newest release has left its last node. */
  readonly rollbacksMs: number[] = [];
  mails: Call[] = [];

  readonly #world: World;
  readonly #onViolation: (error: Error) => void;
  /** The statements that have been rendered and not sent, so that each has a place under its limit. */
  readonly #rendered: Acknowledged = new Map();

  constructor(world: World, onViolation: (error: Error) => void) {
    this.#world = world;
    this.#onViolation = onViolation;
  }

  acknowledge(kind: keyof Ledger['acknowledged'], id: string): void {
    this.acknowledged[kind].getOrInsert(id, this.#world.now);
  }

  /** Returns the function that ends the absence. */
  beginAbsence(cause: Absence['cause']): () => void {
    const absence = { cause, fromMs: this.#world.now, toMs: Number.POSITIVE_INFINITY };
    this.absences.push(absence);
    return () => void (absence.toMs = this.#world.now);
  }

  /**
   * A restore loses what was acknowledged after its backup began, including the counts of throttles.
   * @returns the number of acknowledgements that no longer bind the shop
   */
  forgetSince(backupMs: number): number {
    let forgotten = 0;
    for (const times of [...Object.values(this.acknowledged), this.#rendered]) {
      for (const [id, atMs] of times) if (atMs >= backupMs && times.delete(id)) forgotten += 1;
    }
    for (const [id, { atMs }] of this.charges) {
      if (atMs >= backupMs) this.chargesAfterBackup.add(id);
    }
    this.mails = this.mails.filter(({ atMs }) => atMs < backupMs);
    return forgotten;
  }

  /** A provider that charges the card `good`, and loses a few of its replies. */
  payments(clock: Clock, random: () => number): Payments {
    const reply = async (id: string, signal: AbortSignal): Promise<void> => {
      this.providerCalls.push({ id, atMs: this.#world.now });
      await sleep(clock, 20 + 200 * random(), signal);
      if (random() < 0.03) throw new Error('the reply was lost');
    };
    return {
      charge: async (reference, amount, card, signal) => {
        const isPaid = card.startsWith('good');
        if (isPaid) this.#charge(reference, amount);
        await reply(reference, signal);
        return isPaid;
      },
      refund: (reference, signal) => {
        this.charges.delete(reference);
        return reply(reference, signal);
      },
    };
  }

  mailer(clock: Clock): Mailer {
    return {
      render: async (id, length, signal) => {
        this.#takePlace(id);
        await sleep(clock, 200, signal);
        return 'x'.repeat(length);
      },
      send: (id, isComplete) => {
        if (!isComplete) this.#onViolation(violation('loss', `the text of ${id} has changed`));
        this.#rendered.delete(id);
        this.mails.push({ id, atMs: this.#world.now });
      },
    };
  }

  /** The provider ignores a repeated reference. */
  #charge(reference: string, amount: number): void {
    this.charges.getOrInsert(reference, { amount, atMs: this.#world.now });
  }

  #takePlace(id: string): void {
    this.#rendered.getOrInsert(id, this.#world.now);
    const running = [...this.#rendered.keys()].filter((each) => tenantOf(each) === tenantOf(id));
    if (running.length <= STATEMENTS_AT_A_TIME) return;
    this.#onViolation(violation('limit', `the statements ${running.join(', ')} run together`));
  }
}
