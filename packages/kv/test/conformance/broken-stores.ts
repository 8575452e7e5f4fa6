/** Model stores with one planted bug each, which the tests of the named rule must catch. */
import { runSuite } from '@ds/clock/conformance';
import {
  Bookmark,
  type Change,
  type CheckedWrite,
  type Entry,
  type Kv,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { type LogEntry, ModelStore, modelConformance, TOPOLOGIES } from './model-store.ts';

export interface BrokenStore {
  readonly rule: number;
  readonly bug: string;
  /** A key of `TOPOLOGIES`. */
  readonly topology: string;
  readonly Store: typeof ModelStore;
}

function broken(
  rule: number,
  bug: string,
  topology: string,
  Store: typeof ModelStore,
): BrokenStore {
  return { rule, bug, topology, Store };
}

export const BROKEN_STORES: readonly BrokenStore[] = [
  broken(
    1,
    'serves an undeclared level at a weaker one',
    'leaderless, siblings',
    class extends ModelStore {
      override connect(node: number): Kv {
        const kv = super.connect(node);
        return { ...kv, get: (key, options) => kv.get(key, { ...options, consistency: 'quorum' }) };
      }
    },
  ),
  broken(
    2,
    'acknowledges a write before it is durable',
    'raft',
    class extends ModelStore {
      override restart(): void {
        this.log.pop();
      }
    },
  ),
  broken(
    3,
    'reports a sent write as having had no effect',
    'raft',
    class extends ModelStore {
      override abortError(): unknown {
        return new KvError('KV_UNAVAILABLE', 'aborted');
      }
    },
  ),
  broken(
    4,
    'applies a batch write by write',
    'raft',
    class extends ModelStore {
      override async write(
        node: number,
        writes: readonly CheckedWrite[],
        call: WriteCall,
      ): Promise<Version> {
        let version = '';
        for (const write of writes) version = await super.write(node, [write], call);
        return version;
      }
    },
  ),
  broken(
    4,
    'checks conditions separately from the write',
    'raft',
    class extends ModelStore {
      override async write(
        node: number,
        writes: readonly CheckedWrite[],
        call: WriteCall,
      ): Promise<Version> {
        this.catchUp(node, () => true);
        super.checkConditions(node, writes);
        await undefined;
        return super.write(node, writes, call);
      }
      override checkConditions(): void {}
    },
  ),
  broken(
    4,
    'accepts a batch across shards',
    'sharded by range',
    class extends ModelStore {
      override checkScope(): void {}
    },
  ),
  broken(
    5,
    'ignores the fence of a read',
    'raft',
    class extends ModelStore {
      override prepareRead(node: number, call: ReadCall): void {
        super.prepareRead(node, { ...call, fence: [] });
      }
    },
  ),
  broken(
    6,
    'restarts its version counter',
    'raft',
    class extends ModelStore {
      override restart(): void {
        this.position = 0;
      }
    },
  ),
  broken(
    7,
    'serves linearizable reads locally during a partition',
    'raft',
    class extends ModelStore {
      override prepareRead(node: number, call: ReadCall): void {
        const isLowered = this.isPartitioned && call.consistency === 'linearizable';
        super.prepareRead(node, isLowered ? { ...call, consistency: 'stale' } : call);
      }
    },
  ),
  broken(
    7,
    'serves quorum reads from one replica',
    'leaderless, last-wins',
    class extends ModelStore {
      override prepareRead(node: number, call: ReadCall): void {
        super.prepareRead(node, { ...call, consistency: 'stale' });
      }
    },
  ),
  broken(
    7,
    'does not wait for the bookmark',
    'multi-leader, siblings',
    class extends ModelStore {
      override positionOf(): number {
        return 0;
      }
    },
  ),
  broken(
    7,
    'does not advance the bookmark on a read',
    'raft',
    class extends ModelStore {
      override prepareRead(node: number, call: ReadCall): void {
        const bookmark = call.bookmark && new Bookmark(call.bookmark.toString());
        super.prepareRead(node, { ...call, bookmark });
      }
    },
  ),
  broken(
    8,
    'ignores a bookmark of another store',
    'raft',
    class extends ModelStore {
      override prepareRead(node: number, call: ReadCall): void {
        super.prepareRead(node, { ...call, consistency: 'linearizable', bookmark: undefined });
      }
    },
  ),
  broken(
    9,
    'resolves concurrent writes in order of arrival',
    'multi-leader, last-wins',
    class extends ModelStore {
      override writesOf(node: number, key: string): LogEntry[] {
        return [...this.applied[node]!].filter((entry) => entry.key === key);
      }
    },
  ),
  broken(
    9,
    'picks one value instead of merging',
    'leaderless, merge',
    class extends ModelStore {
      override merge(values: readonly Uint8Array[]): Uint8Array {
        return values.at(-1)!;
      }
    },
  ),
  broken(
    9,
    'replaces siblings that the writer has not seen',
    'leaderless, siblings',
    class extends ModelStore {
      override replacedBy(node: number, write: CheckedWrite): number[] {
        const named = super.replacedBy(node, write);
        return named.length === 0 ? named : this.log.map(({ position }) => position);
      }
    },
  ),
  broken(
    10,
    'collects a tombstone that a replica has missed',
    'leaderless, siblings',
    class extends ModelStore {
      override settle(): void {
        const isCollected = (entry: LogEntry): boolean =>
          entry.value === undefined && this.#missed.has(entry);
        this.log = this.log.filter((entry) => !isCollected(entry));
        super.settle();
      }
      override async write(
        node: number,
        writes: readonly CheckedWrite[],
        call: WriteCall,
      ): Promise<Version> {
        const version = await super.write(node, writes, call);
        if (this.isPartitioned) this.#missed.add(this.log.at(-1)!);
        return version;
      }
      readonly #missed = new Set<LogEntry>();
    },
  ),
  broken(
    11,
    'orders keys as JavaScript strings',
    'raft',
    class extends ModelStore {
      override entries(node: number): Entry[] {
        const text = ({ key }: Entry): string => Buffer.from(key).toString();
        return super.entries(node).sort((a, b) => (text(a) < text(b) ? -1 : 1));
      }
    },
  ),
  broken(
    11,
    'does not say that a page is incomplete',
    'raft',
    class extends ModelStore {
      override range(node: number, page: PageRequest, call: ReadCall): Page {
        return { ...super.range(node, page, call), more: false };
      }
    },
  ),
  broken(
    12,
    'omits the current entries from a watch',
    'raft',
    class extends ModelStore {
      override async *watch(
        node: number,
        prefix: Uint8Array,
        signal: AbortSignal,
      ): AsyncGenerator<Change> {
        let isListed = false;
        for await (const change of super.watch(node, prefix, signal)) {
          isListed ||= change.type === 'current';
          if (isListed) yield change;
        }
      }
    },
  ),
  broken(
    13,
    'returns its stored buffers',
    'raft',
    class extends ModelStore {
      override entry(node: number, key: string): Entry | undefined {
        const entry = super.entry(node, key);
        return entry && { ...entry, value: this.writesOf(node, key).at(-1)!.value! };
      }
    },
  ),
];

/** Runs the tests of the broken rule, and returns their number and the first failure. */
export async function runAgainst({
  rule,
  topology,
  Store,
}: BrokenStore): Promise<{ tests: number; message: string | undefined }> {
  const results = await runSuite(
    (runner) => kvConformance(runner, topology, modelConformance(TOPOLOGIES[topology]!, Store)),
    (title) => title.startsWith(`rule ${rule}:`),
  );
  const failed = results.find(({ error }) => error !== undefined);
  return { tests: results.length, message: failed && `${failed.title}: ${String(failed.error)}` };
}
