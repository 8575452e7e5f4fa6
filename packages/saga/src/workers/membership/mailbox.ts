/**
 * Reads a worker's *mailbox*: the stream in which other processes tell it of their appends to its sagas.
 * It is apart from the workers' streams, which every worker and client reads.
 *
 * A notification only saves time. It may be repeated, and if it is lost, the scan at the next heartbeat
 * finds its saga. So a read that fails begins again at the oldest record.
 */
import { type Clock, sleep } from '@ds/clock';
import { waitUnless } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { NO_LONGER_NEEDED, RETRY_MS } from '../../store/constants.ts';
import { isRemoved } from '../../store/journal-errors.ts';
import { mailboxOf } from '../../store/stream-names.ts';
import type { MemberEvent } from './worker-liveness.ts';

export interface MailboxOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  /** Called when another process has appended to the history, or only the inbox, of a saga that this one owns. */
  readonly onNotified: (id: string, isForInbox: boolean) => void;
  readonly onError: (error: unknown) => void;
}

export class Mailbox<Tx> {
  readonly name: string;
  readonly #stop = new AbortController();
  readonly #following: Promise<void>;

  constructor(name: string, options: MailboxOptions<Tx>) {
    this.name = name;
    this.#following = this.#follow(options);
  }

  close(): Promise<void> {
    this.#stop.abort(NO_LONGER_NEEDED);
    return this.#following;
  }

  async #follow({ journal, clock, onNotified, onError }: MailboxOptions<Tx>): Promise<void> {
    const { signal } = this.#stop;
    const stream = mailboxOf(this.name);
    while (!signal.aborted) {
      try {
        for await (const page of journal.read({ stream, follow: true, signal })) {
          if (signal.aborted) return;
          for (const { data } of page) {
            const { id, inbox } = data as Extract<MemberEvent, { readonly type: 'told' }>;
            onNotified(id, !!inbox);
          }
        }
      } catch (error) {
        if (signal.aborted) return;
        if (!isRemoved(error)) onError(error);
        await waitUnless(signal, sleep(clock, RETRY_MS, signal));
      }
    }
  }
}
