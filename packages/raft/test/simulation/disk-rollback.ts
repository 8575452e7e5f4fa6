/**
 * Rolls one member's disk back to an older copy, once every other member has persisted a later
 * watermark for it. No acknowledged write may then be lost, under any leader.
 */
import { hasLostEntries } from '../../src/core/safety-rules.ts';
import type { LogBase, LogPosition, LogWrite, RaftLog } from '../../src/log/raft-log.ts';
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
  /** During a restore, only the staged snapshot connects the store to the log. */
  readonly #staged: { readonly base: LogBase; readonly chunks: Uint8Array[] } | undefined;
  readonly #end: LogPosition;
  readonly #disk: number;
  /** Members that have received a later watermark, and their last index at that time. */
  readonly #heard = new Map<string, { readonly boot: number; readonly lastIndex: number }>();

  constructor(id: string, { log, node }: BackedUp, store: StoreDisk) {
    const { hardState, base, lastIndex, configurations } = log.recovered();
    const reset = { ...base, configuration: configurations[0]!.configuration };
    const entries = lastIndex > base.index ? log.read(base.index + 1, lastIndex, 1e9) : [];
    this.id = id;
    this.store = store;
    this.#write = { hardState, reset, entries };
    const staged = log.stagedSnapshot();
    this.#staged = staged && {
      base: { index: staged.index, term: staged.term, configuration: staged.configuration },
      chunks: Array.from(staged.chunks(), (chunk) => Uint8Array.from(chunk)),
    };
    this.#end = node.core.end;
    this.#disk = hardState.disk ?? 0;
  }

  /** Whether `id` has durably recorded a watermark beyond this copy. */
  isKnownTo(id: string, { boot, node, log }: BackedUp): boolean {
    const { hardState, lastIndex } = log.recovered();
    const held = hardState.holdings?.find(({ disk }) => disk === this.#disk);
    if (held === undefined || !hasLostEntries(held, this.#end)) return false;
    const heard = this.#heard.get(id);
    // Once a later entry is durable, so is the watermark written with it.
    if (heard?.boot === boot) return node.core.status().durableIndex > heard.lastIndex;
    this.#heard.set(id, { boot, lastIndex });
    return false;
  }

  async writeTo(log: RaftLog): Promise<void> {
    log.write(this.#write);
    await log.sync();
    if (this.#staged === undefined) return;
    const stage = log.stageSnapshot(this.#staged.base);
    for (const chunk of this.#staged.chunks) stage.append(chunk);
    await stage.finish();
  }
}
