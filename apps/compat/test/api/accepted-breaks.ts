/** An intended break of the previous release's API, which UPGRADING.md must list. */
export interface AcceptedBreak {
  /** The locations that the comparison reports. */
  readonly at: RegExp;
  /** The words by which UPGRADING.md lists it. */
  readonly listedAs: string;
}

export const ACCEPTED_BREAKS: readonly AcceptedBreak[] = [
  { at: /WorkerCacheOptions\.name$/, listedAs: '`serveCache` and `connectCache` require a `name`' },
  { at: / Pruning\.open$/, listedAs: 'A `Pruning` of your own' },
  { at: /RoomMessage\.acceptsCompressed$/, listedAs: 'First upgrade every process to 0.15.0' },
  { at: / Projection\.acceptsTrimmedHistory$/, listedAs: '`acceptsTrimmedHistory: true`' },
  { at: /^@ds\/kv update\(\)/, listedAs: 'Return `DELETE`' },
  {
    at: /(EtcdKvOptions\.prefix|PostgresKvOptions\.schema)$/,
    listedAs: '`connectEtcdKv` requires a `prefix`, and `openPostgresKv` a `schema`',
  },
  { at: /RaftCalls\.watch$/, listedAs: 'lacks `watch`' },
  {
    at: /DistributedLimiter(View)?Options\.name$/,
    listedAs: '`new DistributedLimiter` throws without a `name`',
  },
  { at: /IdempotentCallsOptions\.prefix$/, listedAs: '`SharedIdempotentCalls` require a `prefix`' },
  {
    at: /^@ds\/storage-btree (Btree\w+\.begin|Transaction\.(commit|rollback|uses|\[dispose\]))$/,
    listedAs: 'The B+tree has no `begin`',
  },
  { at: /LocalTransportOptions\.network$/, listedAs: '`openTabTransport` requires a `network`' },
];
