/** What a store's shards need to know of its definition. All defaults are filled in. */
export interface Definition {
  readonly shards: number;
  readonly splitAt?: readonly string[] | undefined;
  readonly partitionDelimiter?: string | undefined;
  readonly indexes?: Readonly<Record<string, IndexSpec>>;
  readonly changes?: { readonly retentionMs: number };
}

export interface IndexSpec {
  readonly fields: readonly string[];
  readonly unique: boolean;
  readonly scope: 'local' | 'global';
  readonly prefix: string;
}
