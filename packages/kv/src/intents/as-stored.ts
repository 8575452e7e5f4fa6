/**
 * Marks the calls that `@ds/txn` makes to run a transaction. These calls must see and write
 * intents, the provisional values of unfinished transactions, which a shard router hides from other
 * callers. The mark is a symbol on the call's options, so it passes through wrappers and
 * `createKv`, and every other store ignores it.
 */
const AS_STORED = /* @__PURE__ */ Symbol.for('@ds/kv/as-stored');

/** Adds the mark to options that the caller owns, and returns them. */
export function asStored<const Options extends object>(options: Options): Options {
  (options as Record<symbol, true>)[AS_STORED] = true;
  return options;
}

export function isAsStored(options: object | undefined): boolean {
  return options !== undefined && AS_STORED in options;
}
