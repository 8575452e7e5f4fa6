/**
 * The control plane of one simulated store: its definition, its shards and its alteration. All nodes
 * read and write it directly, so it is a catalog that never fails.
 */
import {
  asBackfilled,
  initialConfig,
  NULL_ELEMENTS_RELEASE,
  withNullElements,
} from '../../src/alter/configuration.ts';
import { Driver } from '../../src/alter/driver.ts';
import type { Alteration, AlteredStore, ProgressRecord } from '../../src/alter/progress.ts';
import { checkIndex, type Definition } from '../../src/definition.ts';
import type { Config } from '../../src/format/config.ts';
import { UnindexableError } from '../../src/indexes/entries.ts';
import type { RaftStore } from '../../src/raft-store.ts';
import { codeOf, isTransient, messageOf } from '../../src/waiting.ts';
import { AlterationRefused, type StoreChanges, type StoreOptions } from './deployment.ts';

const DEFAULT_RETENTION_MS = 3_600_000;

interface State extends AlteredStore {
  /** By shard: the name of its Raft group. A shard that is added again gets a new one. */
  readonly shards: readonly string[];
  readonly config: Config;
  readonly alteration?: Alteration | undefined;
}

/** The alteration in progress, apart from what its driver records. */
interface Command {
  readonly formerShards: number;
  refusal?: AlterationRefused;
  /** Only the latest driver may write. */
  driver?: { readonly store: RaftStore; readonly stopping: AbortController } | undefined;
  resolve(): void;
  reject(error: unknown): void;
}

export class StoreRecord {
  readonly name: string;
  state: State;
  readonly #nowMs: () => number;
  #command: Command | undefined;
  #groups = 0;
  #alteredAtMs = 0;

  /** @param release as in `Config` */
  constructor(
    name: string,
    options: StoreOptions,
    release: number | undefined,
    nowMs: () => number,
  ) {
    const changes =
      options.changes === true ? { retentionMs: DEFAULT_RETENTION_MS } : options.changes;
    const definition = changed({ shards: 1, ...(changes && { changes }) }, options);
    const shards = this.#withNewShards(name, [], definition);
    this.name = name;
    const initial = initialConfig(definition, release);
    const knowsNullElements = release !== undefined && release >= NULL_ELEMENTS_RELEASE;
    const config = knowsNullElements ? asBackfilled(withNullElements(initial)) : initial;
    this.state = { definition, shards, config };
    this.#nowMs = nowMs;
  }

  alter(changes: StoreChanges): Promise<void> {
    const { definition: former, shards } = this.state;
    const target = changed(former, changes);
    const grown = this.#withNewShards(this.name, shards, target);
    this.state = { ...this.state, shards: grown, alteration: { former, target } };
    return new Promise((resolve, reject) => {
      this.#command = { formerShards: shards.length, resolve, reject };
    });
  }

  cancel(reason: string): void {
    const command = this.#command;
    if (command === undefined || command.refusal || this.state.alteration!.isCommitted) return;
    command.refusal = new AlterationRefused(reason);
    command.driver?.stopping.abort();
    command.driver = undefined;
    this.state = { ...this.state, shards: this.state.shards.slice(0, command.formerShards) };
  }

  /** Called on a member that believes that it leads shard 0. It takes over the alteration. */
  plan(store: RaftStore): void {
    const command = this.#command;
    if (command === undefined) this.#removeEmptiedShards();
    else if (command.driver?.store !== store) void this.#drive(command, store);
  }

  async #drive(command: Command, store: RaftStore): Promise<void> {
    const stopping = new AbortController();
    const { signal } = stopping;
    command.driver?.stopping.abort();
    command.driver = { store, stopping };
    const driver = new Driver(store, this.#progressUntil(signal), signal);
    try {
      if (!command.refusal && !this.state.alteration!.isCommitted) await driver.prepare();
      await driver.finish();
      signal.throwIfAborted();
    } catch (error) {
      if (signal.aborted || store.closed.aborted) return;
      stopping.abort();
      command.driver = undefined;
      const isRefused = codeOf(error) === 'KV_DUPLICATE' || error instanceof UnindexableError;
      if (isRefused) this.cancel(messageOf(error));
      else if (!isTransient(error)) command.reject(error);
      return;
    }
    this.state = { ...this.state, alteration: undefined };
    this.#command = undefined;
    this.#alteredAtMs = this.#nowMs();
    this.#removeEmptiedShards();
    if (command.refusal) command.reject(command.refusal);
    else command.resolve();
  }

  #progressUntil(deposed: AbortSignal): ProgressRecord {
    const current = (): State & { alteration: Alteration } => {
      deposed.throwIfAborted();
      return { ...this.state, alteration: this.state.alteration! };
    };
    const update: ProgressRecord['update'] = async (edit) => {
      this.state = edit(current(), current().alteration);
    };
    return {
      get current() {
        return current();
      },
      update,
      report: (_phase, _keys, point) =>
        update((state, alteration) => ({ ...state, alteration: { ...alteration, ...point } })),
    };
  }

  /** They stay for as long as the change feed may need their logs. */
  #removeEmptiedShards(): void {
    const { definition, shards } = this.state;
    const isDue = this.#nowMs() >= this.#alteredAtMs + (definition.changes?.retentionMs ?? 0);
    if (isDue) this.state = { ...this.state, shards: shards.slice(0, definition.shards) };
  }

  #withNewShards(name: string, shards: readonly string[], target: Definition): string[] {
    const length = Math.max(shards.length, target.shards);
    return Array.from({ length }, (_, shard) => shards[shard] ?? `${name}-${this.#groups++}`);
  }
}

function changed(former: Definition, { shards, splitAt, indexes }: StoreChanges): Definition {
  const layout = splitAt ? { shards: splitAt.length + 1, splitAt } : shards && { shards, splitAt };
  const kept = Object.entries({ ...former.indexes, ...indexes }).flatMap(([name, index]) =>
    index === null ? [] : [checkIndex([name, index])],
  );
  return { ...former, ...layout, indexes: Object.fromEntries(kept) };
}
