/**
 * Keeps the shared log open from the first group's `open` until the last group's `close`. Groups that
 * are all closed therefore hold no file or lock, and the next `open` recovers as after a restart.
 *
 * Invariant: at most one shared log is open, and no group opens before it has recovered or after it
 * has failed.
 */
import { isError } from '@ds/internal';
import { isResourceExhausted } from '@ds/storage/internal';
import { messageOf, RaftError } from '../errors.ts';
import { SharedLog, type SharedLogOptions } from './shared-log.ts';

export interface SharedLogUse {
  readonly log: SharedLog;
  /** Call it once, after the group's log has closed. */
  release(): Promise<void>;
}

interface Opened {
  readonly log: SharedLog;
  readonly recovered: Promise<void>;
  users: number;
}

export class SharedLogUsers {
  readonly #options: SharedLogOptions;
  #opened: Opened | undefined;
  #previousClosed: Promise<unknown> = Promise.resolve();

  constructor(options: SharedLogOptions) {
    this.#options = options;
  }

  async acquire(group: string): Promise<SharedLogUse> {
    const opened = (this.#opened ??= this.#open());
    const { log } = opened;
    if (log.failure) {
      const { cause } = log.failure;
      const text = `the groups' shared log has failed: ${causeAndRemedy(cause)}`;
      throw new RaftError('RAFT_FAILED', text, { cause });
    }
    opened.users += 1;
    try {
      await opened.recovered;
      await log.prepare(group);
    } catch (error) {
      await this.#leave(opened);
      throw error;
    }
    return { log, release: () => log.detach(group).finally(() => this.#leave(opened)) };
  }

  #open(): Opened {
    const log = new SharedLog(this.#options);
    return { log, recovered: this.#previousClosed.then(() => log.recover()), users: 0 };
  }

  async #leave(opened: Opened): Promise<void> {
    opened.users -= 1;
    if (opened.users > 0) return;
    this.#opened = undefined;
    const closed = opened.log.close();
    this.#previousClosed = Promise.allSettled([closed]);
    await closed;
  }
}

/** Exhaustion is reported without the errors that wrap it, whose remedy is for a standalone store. */
function causeAndRemedy(failure: unknown): string {
  for (let cause = failure; isError(cause); cause = cause.cause) {
    if (!isResourceExhausted(cause)) continue;
    return (
      `${cause.message}; free space or raise the limit. The log recovers when all groups of this ` +
      'node are closed and reopened, which a cluster member does automatically'
    );
  }
  return `${messageOf(failure)}; close every group of this node, then open them again`;
}
