/**
 * Brings a shard up to the configuration in its store's record, on the shard's leader.
 *
 * A configuration is recorded as installed only after every shard has committed it. So a shard lacks
 * it only if a forced promotion has continued from a replica that missed an alteration. It would
 * then refuse every call that is routed by the record.
 *
 * The shard gets the configuration, and repeats the steps of driver.ts that need no other shard. The
 * keys that it should have received are lost, like its other missed writes. Every step names the
 * configuration's epoch, so a later alteration fences it.
 */
import type { Config } from '../format/config.ts';
import { FRESHNESS } from '../format/messages.ts';
import type { RaftStore } from '../raft-store.ts';
import type { ShardServer } from '../replica/server.ts';
import { ShardWork } from './shard-work.ts';

const CONFIRMED = Uint8Array.of(FRESHNESS.indexOf('confirmed'));

export class CatchUp {
  readonly #store: RaftStore;
  readonly #server: ShardServer;
  readonly #onFailure: (error: unknown) => void;
  /** The configuration that the shard was found with, until all steps are done. */
  #outdated: Config | undefined;
  #isRunning = false;

  constructor(store: RaftStore, server: ShardServer, onFailure: (error: unknown) => void) {
    this.#store = store;
    this.#server = server;
    this.#onFailure = onFailure;
  }

  tick(installed: Config): void {
    if (this.#isRunning || !this.#server.isLeader) return;
    if (this.#outdated === undefined && !this.#isBehind(installed)) return;
    this.#isRunning = true;
    void this.#run(installed)
      .catch(this.#onFailure)
      .finally(() => {
        this.#isRunning = false;
      });
  }

  #isBehind({ epoch }: Config): boolean {
    const { config } = this.#server.machine.state;
    return config !== undefined && config.epoch < epoch;
  }

  async #run(config: Config): Promise<void> {
    // A new leader may only have yet to apply its log.
    const reply = await this.#server.handle('describe', CONFIRMED, true);
    if (reply.status !== 'ok') return;
    const { shard, config: own } = this.#server.machine.state;
    if (this.#isBehind(config)) this.#outdated ??= own;
    const outdated = this.#outdated;
    if (outdated === undefined) return;
    const work = new ShardWork(this.#store, this.#store.closed);
    const done = async (): Promise<void> => {};
    await work.configure(shard, config);
    await work.purge(shard, config, done);
    await work.dropEntries(shard, config, done);
    for (const index of config.indexes.filter(({ scope }) => scope === 'local')) {
      const isBuilt = outdated.indexes.some(({ id, isReady }) => id === index.id && isReady);
      if (!isBuilt) await work.backfillLocal(shard, config, index, '', done);
    }
    this.#outdated = undefined;
  }
}
