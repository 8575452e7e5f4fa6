/**
 * Writes the decisions of placement.ts to the control plane, and completes the creation of stores:
 * 1. Wait until every shard has bootstrapped, and record its guarantees.
 * 2. Configure the shards, or create their map, and mark the store as ready.
 *
 * The first member that is up, has disk space and is in contact with the control plane plans. Each
 * change is a compare-and-set, so it is harmless if two members do for a while.
 */

import { configureShards, lacksNullElements } from '@ds/raft-store/internal';
import { messageOf } from '../../member/polling.ts';
import { randomId, type StoreRecord, withoutShardsFrom } from '../catalog-records.ts';
import type { StoreHost } from '../host/host.ts';
import { createRouter, gateOf } from '../layered/index.ts';
import { AlterationRunner } from './alter-runner.ts';
import { CAN_PLAN } from './heartbeats.ts';
import {
  commonRelease,
  knowsNullElements,
  type Layout,
  nextPlacement,
  placeStore,
} from './placement.ts';
import { reconfigure } from './reconfigure.ts';

/** The time for a member that has appeared to open its replicas, and to send its next report. */
const MEASURING_MS = 3_000;

export class Planner {
  /** By store id: why its creation has not finished. */
  readonly obstacles: Map<string, string> = new Map();
  readonly #host: StoreHost;
  /** By name. Each task is retried on a later tick until the records no longer call for it. */
  readonly #tasks = new Map<string, Promise<void>>();
  readonly #cleared = new Set<string>();
  readonly #alterations: AlterationRunner;

  constructor(host: StoreHost) {
    this.#host = host;
    this.#alterations = new AlterationRunner(host);
  }

  /** The member that plans, as this one sees it. */
  memberIn({ members }: Layout): string | undefined {
    return members.find((member) => this.#host.heartbeats.has(member, CAN_PLAN));
  }

  tick(): void {
    const { catalog, parts, closed } = this.#host;
    const layout = this.#layout();
    const isPlanner = this.memberIn(layout) === parts.node.self && catalog.isConfirmed;
    this.#alterations.tick(isPlanner);
    if (!isPlanner) return;
    for (const store of catalog.stores.values()) {
      if (this.#isShrinkDue(store)) this.#start('shrink', () => this.#shrink(store));
      if (isUpgradeDue(store, layout))
        this.#start(`upgrade ${store.id}`, () => this.#upgrade(store));
      if (isRepairDue(store, layout)) this.#start('repair', () => this.#beginRepair(store));
      if (!store.isReady) this.#start(store.id, () => this.#create(store));
      // One store at a time, because each plan counts the replicas of all.
      else if (nextPlacement(store, layout) !== store) this.#start('move', () => this.#move(store));
    }
    for (const name of catalog.hosts.keys()) {
      if (layout.members.includes(name)) continue;
      this.#start('forget', () => catalog.updateHost(name, () => undefined, closed));
    }
    for (const id of catalog.dropped) {
      if (this.#cleared.has(id)) continue;
      this.#start('clear', async () => {
        await catalog.clearAuthority(id, closed);
        this.#cleared.add(id);
      });
    }
  }

  /** Only the planner waits for reports. A caller of `settle` must see the moves that are due then. */
  #layout(): Layout {
    const { heartbeats } = this.#host;
    const isMeasuring = (member: string): boolean => heartbeats.aliveForMs(member) < MEASURING_MS;
    return { ...this.#host.layout(), isMeasuring };
  }

  #start(name: string, task: () => Promise<void>): void {
    if (this.#tasks.has(name)) return;
    const running = task()
      .then(
        () => void this.obstacles.delete(name),
        (error) => void this.obstacles.set(name, messageOf(error)),
      )
      .finally(() => this.#tasks.delete(name));
    this.#tasks.set(name, running);
  }

  #isShrinkDue({ shrinksAtMs = Number.POSITIVE_INFINITY, alteration }: StoreRecord): boolean {
    const { agreedClock } = this.#host.parts;
    return (
      alteration === undefined && shrinksAtMs <= agreedClock.now() - agreedClock.unconfirmedMs()
    );
  }

  async #shrink({ name }: StoreRecord): Promise<void> {
    const edit = (store: StoreRecord | undefined): StoreRecord | undefined =>
      store && this.#isShrinkDue(store) ? withoutShardsFrom(store, store.definition.shards) : store;
    await this.#host.catalog.updateStore(name, edit, this.#host.closed);
  }

  /** Tells the shards of a Raft store which release all members have reached. */
  #upgrade(store: StoreRecord): Promise<void> {
    const host = this.#host;
    const changeOf = (latest: StoreRecord) => {
      const layout = host.layout();
      const isDue = !latest.pending && isUpgradeDue(latest, layout);
      return isDue ? { release: commonRelease(layout) } : undefined;
    };
    return reconfigure(host, store, changeOf, host.closed);
  }

  /** Begins an alteration that changes nothing, and so only gives the indexes their missing entries. */
  async #beginRepair({ name }: StoreRecord): Promise<void> {
    const host = this.#host;
    const id = randomId(host.parts.random);
    const begin = (store: StoreRecord | undefined): StoreRecord | undefined => {
      if (store === undefined || !isRepairDue(store, host.layout())) return store;
      const { definition, shards } = store;
      const unchanged = { former: definition, target: definition, formerShards: shards.length };
      return {
        ...store,
        alteration: { id, ...unchanged, repairs: true, phase: 'starting', keys: 0 },
      };
    };
    await host.catalog.updateStore(name, begin, host.closed);
  }

  async #move({ name }: StoreRecord): Promise<void> {
    const host = this.#host;
    const edit = (store: StoreRecord | undefined) => store && nextPlacement(store, this.#layout());
    await host.catalog.updateStore(name, edit, host.closed);
  }

  async #create(store: StoreRecord): Promise<void> {
    const host = this.#host;
    const { catalog, calls, parts, closed } = host;
    const { name, id, definition, config } = store;
    const update = (change: Partial<StoreRecord>): Promise<void> => {
      const edit = (latest: StoreRecord | undefined): StoreRecord | undefined =>
        latest?.id === id && !latest.isReady ? { ...latest, ...change } : latest;
      return catalog.updateStore(name, edit, closed);
    };
    try {
      const probes = store.shards.flatMap(({ members }, i) => {
        // Multi-leader replicas answer alone, so one says nothing about the others.
        const asked = definition.topology === 'multi-leader' ? members : members.slice(0, 1);
        return asked.map((member) => calls.probe(member, id, i, closed));
      });
      const guarantees = (await Promise.all(probes))[0]!;
      if (config) {
        await configureShards(host.hosted(id)!.raft!.store, store.shards.length, config, closed);
      }
      if (config || definition.shards === 1) return await update({ guarantees, isReady: true });
      if (store.guarantees === undefined) await update({ guarantees });
      const hosted = host.hosted(id);
      if (hosted === undefined) return;
      const { record, routes } = hosted;
      await using authority = catalog.openAuthority(id);
      const shards = gateOf(record, routes)?.shards ?? routes;
      await update({ ...(await createRouter(record, shards, authority, parts)), isReady: true });
    } catch (error) {
      const layout = host.layout();
      const isGone = (member: string): boolean =>
        layout.isLost(member) || !layout.members.includes(member);
      const hasGone = (shards: StoreRecord['shards']): boolean =>
        shards.some(({ members }) => members.some(isGone));
      const shards = hasGone(store.shards) ? placeStore(definition, layout, { config }) : undefined;
      if (shards === undefined || hasGone(shards)) throw error;
      // A bootstrap needs all its members. No call has been accepted, so the store starts over.
      const fresh = {
        name,
        definition,
        shards,
        id: randomId(parts.random),
        isReady: false,
        ...(config && { config }),
      };
      const replace = (latest: StoreRecord | undefined): StoreRecord | undefined =>
        latest?.id === id && !latest.isReady ? fresh : latest;
      await catalog.updateStore(name, replace, closed);
    }
  }
}

function isUpgradeDue({ isReady, config, alteration }: StoreRecord, layout: Layout): boolean {
  if (!isReady || config === undefined || alteration !== undefined) return false;
  const release = commonRelease(layout);
  return release !== undefined && (config.release ?? 0) < release;
}

function isRepairDue(store: StoreRecord, layout: Layout): boolean {
  const { isReady, config, alteration } = store;
  if (!isReady || config === undefined || alteration !== undefined) return false;
  return !isUpgradeDue(store, layout) && knowsNullElements(layout) && lacksNullElements(config);
}
