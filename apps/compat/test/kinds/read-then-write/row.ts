/** A way to read a value and write it back, and a way to change one concurrently. */

/** The stored value is the same afterwards, whether the write succeeds or is refused. */
export interface RoundTrip {
  /** Reads the value, and writes what it has read. */
  writeBack(): unknown;
  /** Reads everything that is stored of the value, such as its bytes or its expiry time. */
  stored(): unknown;
  /** The error, if the write must be refused. */
  readonly refusal?: RegExp;
}

/** A number that starts at 0. */
export interface Counter {
  /** Reads the number, and writes one more. */
  increment(): unknown;
  read(): unknown;
}

export type Rows<Row> = Readonly<Record<string, () => Row | Promise<Row>>>;
