/**
 * Finds out what has become of a waiter's run, once a later run may have taken its id.
 *
 * A lookup reads the current history of the id, and the stored outcomes of its earlier runs
 * (store/replaced-runs.ts). A waiter whose run has ended is settled, and any other is handed back.
 *
 * A saga may have a waiter for each of its many signals, so the waiters that arrive in one tick share
 * a lookup. A later waiter cannot join it, because a read must begin after its waiter has arrived.
 */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import type { Undecided } from '../../core/inbox-cursor.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import type { Inbox } from '../../store/inbox.ts';
import { answerFromLookup } from './result-rules.ts';
import { isWorthRetrying, type Waiter } from './waiter.ts';

type Histories<Tx> = Pick<HistoryStore<Tx>, 'replay' | 'inbox' | 'replaced' | 'pause'>;
type HandBack = (id: string, waiters: readonly Waiter[]) => void;

export class RunLookups<Tx> {
  readonly #histories: Histories<Tx>;
  readonly #clock: Clock;
  readonly #handBack: HandBack;
  /** The waiters of each lookup that has not ended. */
  readonly #lookups = new Set<readonly Waiter[]>();
  /** Those lookups that have not begun either, by id. */
  readonly #joinable = new Map<string, Waiter[]>();

  constructor(histories: Histories<Tx>, clock: Clock, handBack: HandBack) {
    this.#histories = histories;
    this.#clock = clock;
    this.#handBack = handBack;
  }

  add(waiter: Waiter): void {
    const { id } = waiter;
    const joinable = this.#joinable.get(id);
    if (joinable) {
      joinable.push(waiter);
      return;
    }

    const waiters = [waiter];
    this.#lookups.add(waiters);
    this.#joinable.set(id, waiters);
    void Promise.resolve().then(() => {
      this.#joinable.delete(id);
      return this.#lookUp(id, waiters);
    });
  }

  failAll(error: unknown): void {
    for (const waiter of [...this.#lookups].flat()) waiter.reject(error);
  }

  /** Repeats the reads until the journal has an answer for each waiter. */
  async #lookUp(id: string, waiters: readonly Waiter[]): Promise<void> {
    for (let attempt = 0; unsettled(waiters).length > 0; attempt += 1) {
      try {
        if (await this.#readAndAnswer(id, unsettled(waiters))) break;
        await sleep(this.#clock, backoffMs(attempt, 5, 1_000));
      } catch (error) {
        if (isWorthRetrying(error)) await this.#histories.pause(error);
        else for (const waiter of waiters) waiter.reject(error);
      }
    }

    this.#lookups.delete(waiters);
    const remaining = unsettled(waiters);
    if (remaining.length > 0) this.#handBack(id, remaining);
  }

  /** Returns whether the journal had an answer for each waiter. */
  async #readAndAnswer(id: string, waiters: readonly Waiter[]): Promise<boolean> {
    // The order of the reads matters. If the inbox shows a message as decided, the history has the run
    // that decided it. If the history shows a later run, the outcome of the earlier one is stored.
    const hasMessages = waiters.some(({ message }) => message !== undefined);
    const undecided = hasMessages ? mayStartRun(await this.#histories.inbox(id)) : undefined;
    const { core: current } = await this.#histories.replay(id);
    const earlierRuns = waiters.flatMap(({ run }) => (run === current.run ? [] : run!));
    const replaced = await this.#histories.replaced.since(id, earlierRuns);

    const stored = { current, replaced, undecided };
    const answers = unsettled(waiters).map((waiter) =>
      waiter.answer(() => answerFromLookup(waiter, stored)),
    );
    return answers.every((answer) => answer.do !== 'look-up');
  }
}

function unsettled(waiters: readonly Waiter[]): Waiter[] {
  return waiters.filter(({ isSettled }) => !isSettled);
}

/** The messages that may yet start a run: the unseen ones, and the unread ones if any asks for a run. */
function mayStartRun<Tx>({ cursor }: Inbox<Tx>): Undecided {
  return cursor.restarts > 0 ? cursor.undecided() : { seen: cursor.seen, unread: [] };
}
