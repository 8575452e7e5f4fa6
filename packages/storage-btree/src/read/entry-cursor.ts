/** The cursor that a range scan uses. It is moved in only one direction. */
export interface EntryCursor {
  readonly valid: boolean;
  /** The key is `keyBytes[0, keyEnd)`, valid until the cursor moves. */
  readonly keyBytes: Uint8Array;
  readonly keyEnd: number;
  first(): void;
  last(): void;
  /** Moves to the first entry with a key >= `key`. */
  seek(key: Uint8Array): void;
  /** Moves to the last entry with a key < `key`. */
  seekBefore(key: Uint8Array): void;
  next(): void;
  previous(): void;
  /** `key` and `value` return copies. */
  key(): Uint8Array;
  value(): Uint8Array;
  /** `keyView` and `valueView` return read-only views that are valid until the cursor moves. */
  keyView(): Uint8Array;
  valueView(): Uint8Array;
}
