/**
 * The abandoned sagas whose children may not have been cancelled yet.
 *
 * A saga that compensates stays unfinished until its children have ended, so its owner finishes that work
 * after a crash. An abandoned saga has ended, and no worker would look at it again. So the append that
 * abandons a parent also adds a record to one stream, which is removed once the children are cancelled.
 */
import type { StreamWrite } from '@ds/journal';
import type { RunCore } from '../core/run-core.ts';
import { SagaError } from '../definition/errors.ts';
import { type HistoryStore, isTransient } from './history-store.ts';
import { isRemoved } from './journal-errors.ts';

const ABANDONED = 'saga-receipt/abandoned';

/** The list of further children could make the append too large, so they are read from the history. */
const MAX_LISTED_CHILDREN = 500;

export interface AbandonedParent {
  readonly id: string;
  readonly keyRound: number;
  /** The ids of its unfinished children, oldest first. */
  readonly children: readonly string[];
}

type StoredParent = Omit<AbandonedParent, 'children'> & Partial<AbandonedParent>;

/** Undefined unless the saga was abandoned while it had unfinished children. */
export function asAbandonedParent(core: RunCore): AbandonedParent | undefined {
  const { id, keyRound, ending, function: state } = core;
  if (ending !== 'abandoned' || state === undefined) return undefined;
  const children = [...state.open.values()].flatMap((operation) => operation.id ?? []);
  return children.length > 0 ? { id, keyRound, children } : undefined;
}

/** The record lists the children, because retention or the next run may remove the parent's history. */
export function abandonedParentWrite({ id, keyRound, children }: AbandonedParent): StreamWrite {
  const data = {
    format: 1,
    id,
    keyRound,
    ...(children.length <= MAX_LISTED_CHILDREN && { children }),
  };
  return { stream: ABANDONED, records: [{ type: 'abandoned', data }] };
}

export class AbandonedParents<Tx> {
  readonly #histories: HistoryStore<Tx>;
  readonly #cancelChildren: (parent: AbandonedParent) => Promise<void>;
  #sweeping: Promise<void> | undefined;
  /** Whether a sweep has been asked for and has not begun, or must be repeated. */
  #isSweepDue = false;
  #isClosed = false;

  /** @param cancelChildren must be idempotent, because several processes may sweep concurrently */
  constructor(
    histories: HistoryStore<Tx>,
    cancelChildren: (parent: AbandonedParent) => Promise<void>,
  ) {
    this.#histories = histories;
    this.#cancelChildren = cancelChildren;
  }

  /** Cancels the children of every listed parent, in the background. It outlasts an outage. */
  sweep(): void {
    this.#isSweepDue = true;
    if (!this.#isClosed) this.#sweeping ??= this.#sweepWhileDue();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#sweeping;
  }

  async #sweepWhileDue(): Promise<void> {
    while (this.#isSweepDue && !this.#isClosed) {
      this.#isSweepDue = false;
      try {
        await this.#sweepOnce();
      } catch (error) {
        if (this.#isClosed) break;
        if (isRemoved(error)) {
          // Another process has removed the records that it has dealt with.
          this.#isSweepDue = true;
        } else if (isTransient(error)) {
          this.#isSweepDue = true;
          await this.#histories.pause(error);
        } else {
          this.#histories.recordError(error);
        }
      }
    }
    this.#sweeping = undefined;
  }

  async #sweepOnce(): Promise<void> {
    const { journal } = this.#histories;
    let lastVersion = 0;
    for await (const page of journal.read({ stream: ABANDONED })) {
      for (const { data, version } of page.filter(({ type }) => type === 'abandoned')) {
        if (this.#isClosed) return;
        await this.#cancelChildrenOf(data as StoredParent);
        lastVersion = version;
      }
    }
    if (lastVersion === 0) return;

    // A journal never removes the last record of a stream.
    await journal.append([
      { stream: ABANDONED, records: [{ type: 'swept', data: { format: 1 } }] },
    ]);
    await journal.retain(ABANDONED, { fromVersion: lastVersion + 1 });
  }

  async #cancelChildrenOf(stored: StoredParent): Promise<void> {
    const parent = await this.#withChildren(stored);
    try {
      if (parent) await this.#cancelChildren(parent);
    } catch (error) {
      if (!(error instanceof SagaError) || error.code === 'SAGA_CLOSED') throw error;
      // A child that does not replay cannot run either, and no repetition would cancel it.
      this.#histories.recordError(error);
    }
  }

  async #withChildren({
    id,
    keyRound,
    children,
  }: StoredParent): Promise<AbandonedParent | undefined> {
    if (children) return { id, keyRound, children };
    const core = await this.#histories.replayIfAny(id);
    return core && asAbandonedParent(core);
  }
}
