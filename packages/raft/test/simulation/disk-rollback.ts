/**
 * One member's disk is replaced by a copy of itself from before, at a moment when every other
 * member has heard that it had more. Then nothing that was acknowledged may be lost, whoever leads.
 */
import { raftRules } from '../../src/core/safety-rules.ts';
import type { LogPosition, LogWrite, RaftLog } from '../../src/log/raft-log.ts';
import type { RaftNodeHandle } from '../../src/node/open-node.ts';
import type { StoreDisk } from './crash-store.ts';

export interface BackedUp {
  readonly boot: number;
  readonly node: RaftNodeHandle;
  readonly log: RaftLog;
}

export class DiskRollback {
  readonly id: string;
  readonly store: StoreDisk;
  readonly #write: LogWrite;
  readonly #end: LogPosition;
  readonly #disk: number;
  /** Who has heard of more, and where its log ended then. */
  readonly #heard = new Map<string, { readonly boot: number; readonly lastIndex: number }>();

  constructor(id: string, { log, node }: BackedUp, store: StoreDisk) {
    const { hardState, base, lastIndex, configurations } = log.recovered();
    const reset = { ...base, configuration: configurations[0]!.configuration };
    const entries = lastIndex > base.index ? log.read(base.index + 1, lastIndex, 1e9) : [];
    this.id = id;
    this.store = store;
    this.#write = { hardState, reset, entries };
    this.#end = node.core.end;
    this.#disk = hardState.disk ?? 0;
  }

  /** Whether `member` would know after a power cut that this copy is old. */
  isKnownTo(id: string, { boot, node, log }: BackedUp): boolean {
    const { hardState, lastIndex } = log.recovered();
    const held = hardState.holdings?.find(({ disk }) => disk === this.#disk);
    if (held === undefined || !raftRules.hasLostEntries(held, this.#end)) return false;
    const heard = this.#heard.get(id);
    // An entry that was written after it is on the disk, and so is what was heard.
    if (heard?.boot === boot) return node.core.status().durableIndex > heard.lastIndex;
    this.#heard.set(id, { boot, lastIndex });
    return false;
  }

  async writeTo(log: RaftLog): Promise<void> {
    log.write(this.#write);
    await log.sync();
  }
}
