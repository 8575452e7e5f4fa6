/** A node's periodic checks of its peers: for foreign disks, and before it trims its epoch table. */
import type { NodeId } from '@ds/transport';
import type { LocalNode } from './node.ts';

/** An absent voter delays trimming only until the table is this many times overdue. */
const MAX_EPOCH_LOAD = 2;

export class Maintenance {
  readonly #node: LocalNode;
  #dueAt = Number.NEGATIVE_INFINITY;
  #isTrimming = false;

  constructor(node: LocalNode) {
    this.#node = node;
  }

  tick(): void {
    const node = this.#node;
    const { clock, silenceMs } = node.settings;
    if (node.log.epochLoad >= 1 && !this.#isTrimming) void this.#trimEpochs();
    if (clock.monotonic() < this.#dueAt) return;
    this.#dueAt = clock.monotonic() + silenceMs;
    node.installation.expire();
    const { leadership } = node;
    if (leadership === undefined) return;
    // Followers meet foreign nodes in their search for a leader. Two leaders would never meet.
    for (const id of this.#others([...node.settings.replicas, ...leadership.voters])) {
      if ((leadership.feeds.get(id)?.state ?? 'rejected') === 'rejected') void node.identify(id);
    }
  }

  async #trimEpochs(): Promise<void> {
    const node = this.#node;
    const { log, leadership, configuration } = node;
    const { voters } = configuration;
    this.#isTrimming = true;
    try {
      const peers = this.#others([...voters, ...(leadership?.feeds.keys() ?? [])]);
      const replies = await Promise.all(peers.map((id) => node.ask(id, ['probe'])));
      const reports = replies.flatMap((reply) => (reply[0] === 'report' ? [reply[1]] : []));
      // A peer that returns from before the horizon needs a snapshot, so it is given time.
      const current = reports.filter(({ epoch }) => epoch >= log.last.epoch - 1).length;
      const isOverdue = log.epochLoad >= MAX_EPOCH_LOAD && 2 * (current + 1) > voters.length;
      if (current === peers.length || isOverdue) await log.trimEpochs();
    } catch (error) {
      node.fail(error);
    } finally {
      this.#isTrimming = false;
    }
  }

  #others(ids: readonly NodeId[]): NodeId[] {
    return [...new Set(ids)].filter((id) => id !== this.#node.settings.self);
  }
}
