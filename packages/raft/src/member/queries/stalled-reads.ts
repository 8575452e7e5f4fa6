/**
 * Passes a follower's queries to the leader while the follower applies nothing, as when its disk is full
 * or hung. A linearizable read would otherwise wait for entries that the follower cannot store.
 *
 * A follower is *stalled* once queries have waited for two whole ticks under a known leader, and in that
 * time none was answered and no entry applied. That ends with the next entry or leader, or when the leader
 * gives no answer. Either way to answer is linearizable, so a wrong guess costs only a round trip.
 *
 * A removed member gets no entries at all, so its queries go to the others until it is added again.
 */
import { eitherSignal } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { RaftError } from '../../errors.ts';
import type { NoAnswer } from './query-rules.ts';

type Attempt = Promise<Uint8Array | NoAnswer>;

const STALLED_AFTER_TICKS = 3;

export class StalledReads {
  /** Aborted, and replaced, to make the waiting queries choose again. */
  #choice = new AbortController();
  #leader: NodeId | undefined;
  #waiting = 0;
  #quietTicks = 0;
  #indexAtTick = 0;
  #isStalled = false;
  /** Present while this member seems removed, and aborted when that ends. */
  #removal: AbortController | undefined;

  get isStalled(): boolean {
    return this.#isStalled;
  }

  get isRemoved(): boolean {
    return this.#removal !== undefined;
  }

  /** Call it on each tick. On a removed member, it ends the waiting queries without an answer. */
  setRemoved(isRemoved: boolean): void {
    if (isRemoved) {
      this.#removal ??= new AbortController();
      if (this.#waiting > 0) this.#chooseAgain(false);
    } else {
      this.#removal?.abort();
      this.#removal = undefined;
    }
  }

  /** @param leader undefined unless another member leads */
  follow(leader: NodeId | undefined): void {
    if (leader === this.#leader) return;
    this.#leader = leader;
    // The guess ends with a leader's contact, and the next tick makes a new one.
    if (leader !== undefined) this.setRemoved(false);
    this.#quietTicks = 0;
    if (this.#isStalled) this.#chooseAgain(false);
  }

  tick(appliedIndex: number): void {
    const hasApplied = appliedIndex !== this.#indexAtTick;
    this.#indexAtTick = appliedIndex;
    if (hasApplied) this.#isStalled = false;
    const isQuiet = !hasApplied && this.#waiting > 0 && this.#leader !== undefined;
    this.#quietTicks = isQuiet ? this.#quietTicks + 1 : 0;
    if (this.#quietTicks >= STALLED_AFTER_TICKS) this.#chooseAgain(true);
  }

  #chooseAgain(isStalled: boolean): void {
    const choice = this.#choice;
    this.#choice = new AbortController();
    this.#isStalled = isStalled;
    this.#quietTicks = 0;
    choice.abort();
  }

  /** Gives the local read up if this member stalls meanwhile. */
  untilStalled(read: (signal: AbortSignal) => Attempt, given: AbortSignal | undefined): Attempt {
    return this.#untilNextChoice((signal) => this.#counted(read(signal)), given);
  }

  /** Asks the leader, until another leads. If the leader has no answer, this member tries again itself. */
  whileStalled(
    ask: (leader: NodeId, signal: AbortSignal) => Promise<Uint8Array | undefined>,
    given: AbortSignal | undefined,
  ): Attempt {
    return this.#untilNextChoice(async (signal) => {
      const answer = await ask(this.#leader!, signal);
      if (answer) return answer;
      this.#isStalled = false;
      return 'start-over';
    }, given);
  }

  /** Gives `ask` up as soon as this member can read by itself again. Call it only while `isRemoved`. */
  async whileRemoved(
    ask: (signal: AbortSignal) => Attempt,
    given: AbortSignal | undefined,
  ): Attempt {
    const removal = this.#removal!.signal;
    try {
      return await ask(eitherSignal(given, removal));
    } catch (error) {
      if (!removal.aborted || error !== removal.reason) throw error;
      return 'start-over';
    }
  }

  async #untilNextChoice(
    attempt: (signal: AbortSignal) => Attempt,
    given: AbortSignal | undefined,
  ): Attempt {
    const choice = this.#choice.signal;
    try {
      return await attempt(eitherSignal(given, choice));
    } catch (error) {
      // See membership/own-removal.ts.
      if (error instanceof RaftError && error.code === 'RAFT_WRONG_IDENTITY') return 'ask-others';
      if (!choice.aborted || error !== choice.reason) throw error;
      return this.isRemoved ? 'ask-others' : 'start-over';
    }
  }

  async #counted(attempt: Attempt): Attempt {
    this.#waiting += 1;
    try {
      const answer = await attempt;
      this.#quietTicks = 0;
      return answer;
    } finally {
      this.#waiting -= 1;
    }
  }
}
