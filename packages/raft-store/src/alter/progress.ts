/** The progress of an alteration, which the store's host keeps in a durable record. */
import type { Definition } from '../definition.ts';
import type { Config } from '../format/config.ts';

export type AlterationPhase = 'indexing' | 'copying' | 'cleaning';

export interface Alteration {
  /** The definition before it, which a cancel restores. */
  readonly former: Definition;
  readonly target: Definition;
  readonly isCommitted?: boolean | undefined;
  /** The pass over the keys that is in progress, and its next key. */
  readonly resume?: { readonly pass: readonly number[]; readonly key: string } | undefined;
  /** By shard: the offset of the change log from which a move replays. */
  readonly offsets?: readonly number[] | undefined;
}

/** The fields of a store's record that the driver reads and writes. It preserves all others. */
export interface AlteredStore {
  readonly definition: Definition;
  /** One element for each shard that runs. */
  readonly shards: readonly unknown[];
  readonly config?: Config | undefined;
  /** The configuration that is being given to the shards. */
  readonly pending?: Config | undefined;
}

/** The store's record, which only the current driver can change. */
export interface ProgressRecord {
  readonly current: AlteredStore & { readonly alteration: Alteration };
  /** `edit` must be idempotent. Rejects if another driver has taken over, or after a cancel. */
  update(edit: <S extends AlteredStore>(record: S, alteration: Alteration) => S): Promise<void>;
  /** Saves progress at most once a second, unless the phase has changed. */
  report(phase: AlterationPhase, keys?: number, point?: Pick<Alteration, 'resume'>): Promise<void>;
}
