/** A three-member cluster whose data directories can be backed up and restored. */
import { MemoryStore } from '@ds/storage/memory';
import {
  type ForceNewClusterResult,
  forceNewCluster,
  type RaftLog,
  type RaftNode,
  type RaftNodeOptions,
} from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Hosts } from './hosts.ts';

export const ALL: readonly string[] = ['a', 'b', 'c'];

/** Takes a backup of a log. */
export function copyOf(log: RaftLog): RaftLog {
  const { hardState, base, lastIndex, configurations } = log.recovered();
  const copy = new MemoryRaftLog();
  const reset = { ...base, configuration: configurations[0]!.configuration };
  const entries = log.read(base.index + 1, lastIndex, Number.POSITIVE_INFINITY);
  copy.write({ hardState, reset, entries });
  return copy;
}

/** Any member can be stopped and reopened with other data. */
export class RestorableCluster {
  readonly hosts: Hosts;
  readonly #settings: Partial<RaftNodeOptions>;
  readonly #logs = new Map(ALL.map((id) => [id, new MemoryRaftLog() as RaftLog]));
  readonly #stores = new Map(ALL.map((id) => [id, new MemoryStore()]));

  constructor(seed: number, settings: Partial<RaftNodeOptions> = {}) {
    this.#settings = settings;
    this.hosts = new Hosts(undefined, seed);
  }

  open(...ids: string[]): Promise<RaftNode[]> {
    return Promise.all(
      ids.map((id) => this.hosts.open(id, ALL, { ...this.#settings, ...this.kept(id) })),
    );
  }

  kept(id: string): { readonly log: RaftLog; readonly store: MemoryStore } {
    return { log: this.#logs.get(id)!, store: this.#stores.get(id)! };
  }

  async shut(nodes: readonly RaftNode[]): Promise<void> {
    for (const node of nodes) await this.hosts.shut(node);
  }

  /** A command is acknowledged, and applied by all of `nodes`. */
  async write(value: number, nodes: readonly RaftNode[]): Promise<void> {
    const leader = await this.hosts.leader(...nodes);
    await this.hosts.done(leader.propose(Uint8Array.of(value)));
    const { lastIndex } = leader.status();
    await this.hosts.until(() => nodes.every((node) => node.status().appliedIndex >= lastIndex));
  }

  backUp(id: string): RaftLog {
    return copyOf(this.#logs.get(id)!);
  }

  forceNewCluster(id: string): Promise<ForceNewClusterResult> {
    return forceNewCluster({ log: this.#logs.get(id)!, self: id });
  }

  putBack(id: string, backup: RaftLog): void {
    this.#logs.set(id, backup);
    this.#stores.set(id, new MemoryStore());
  }
}
