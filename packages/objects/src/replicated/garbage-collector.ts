/**
 * Expires abandoned uploads, and removes the chunks of dead blobs.
 *
 * Invariant: only a tombstone removes a blob's chunks; the absence of a record never does. A name
 * node that is empty or was restored from an old backup therefore cannot erase newer data.
 *
 * Ages are measured on this node's monotonic clock, from when it first saw a record. Only a node
 * that has just started uses the time in a tombstone (`Repairer.collectOverdue`). Ages decide
 * only when something happens, not whether it is safe.
 */
import type { Context } from './context.ts';
import type { BlobRecord } from './name-node.ts';
import { MAX_NAMES } from './protocol.ts';
import type { RepairPass } from './repair-pass.ts';

const CONCURRENT_WRITES = 16;

export class GarbageCollector {
  readonly #context: Context;
  /** When each version of an upload record or tombstone was first seen. */
  readonly #firstSeen = { u: new Map<string, number>(), g: new Map<string, number>() };

  constructor(context: Context) {
    this.#context = context;
  }

  /** Returns the ids of all dead blobs, whose chunks need no repair. */
  async collect(pass: RepairPass, retentionMs: number): Promise<Set<string>> {
    const { nameNode, uploadTimeoutMs } = this.#context;
    const { report, signal } = pass;
    for (const upload of (await this.#olderThan('u', uploadTimeoutMs, signal)).due) {
      if (await nameNode.expire(upload, signal)) report.expiredUploads += 1;
    }
    const { all, due } = await this.#olderThan('g', retentionMs, signal);
    report.pendingGarbage = all.size;
    await this.removeAll(pass, due);
    return all;
  }

  async removeAll(pass: RepairPass, dead: BlobRecord[]): Promise<void> {
    // Asked after the listing, so a snapshot that begins later has none of these blobs alive.
    if (dead.length > 0 && (await this.#context.mayCollect?.(pass.signal)) === false) return;
    while (dead.length > 0) await this.#remove(pass, dead.splice(0, MAX_NAMES));
  }

  async #remove(pass: RepairPass, dead: BlobRecord[]): Promise<void> {
    const { nameNode } = this.#context;
    const names = dead.map(({ blob }) => blob);
    const confirmed = await Promise.all(pass.view.nodes.map(({ id }) => pass.remove(id, names)));
    // Keep the tombstones, which mark these blobs as garbage, until every node has confirmed
    // removing its copies. A node that is unreachable now is then told in a later pass.
    const isComplete = confirmed.every(Boolean);
    if (isComplete) pass.report.pendingGarbage -= dead.length;
    while (dead.length > 0) {
      await Promise.all(
        dead
          .splice(0, CONCURRENT_WRITES)
          .map(({ blob, version }) =>
            nameNode.forget(blob, isComplete ? version : undefined, pass.signal),
          ),
      );
    }
  }

  async #olderThan(
    space: 'u' | 'g',
    ageMs: number,
    signal: AbortSignal,
  ): Promise<{ all: Set<string>; due: BlobRecord[] }> {
    const { nameNode, clock } = this.#context;
    const seen = new Map<string, number>();
    const all = new Set<string>();
    const due: BlobRecord[] = [];
    for await (const record of nameNode.blobs(space, signal)) {
      const id = `${record.blob} ${record.version}`;
      const now = clock.monotonic();
      const since = this.#firstSeen[space].get(id) ?? now;
      seen.set(id, since);
      all.add(record.blob);
      if (now - since >= ageMs) due.push(record);
    }
    this.#firstSeen[space] = seen;
    return { all, due };
  }
}
