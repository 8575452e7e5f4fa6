/** The form of a row in the table of settings. */
import type { Host } from './deploys.ts';

/** Options that replace those of the first process. */
export type Changed = Readonly<Record<string, unknown>>;

export interface Program {
  write(): unknown;
  read(): unknown;
}

export interface Entrance {
  /** The exports that this row opens. */
  readonly covers: readonly string[];
  /** What `read` gives after `write`. */
  readonly stored: unknown;
  /** The changes after which `read` still gives that. */
  readonly kept?: readonly Changed[];
  /** The changes that are refused, each with its error. */
  readonly refused?: readonly (readonly [Changed, RegExp])[];
  /** `changed` is empty in the first process. Its type lets a row spread it into any options. */
  open(host: Host, changed: object): Promise<Program>;
}

export type Entrances = Readonly<Record<string, Entrance>>;

/** Stores one text in a `Kv`, or in anything with its `put` and `get`. */
export function kvProgram(kv: {
  put(key: string, value: string): unknown;
  get(key: string): Promise<{ readonly value: Uint8Array } | undefined>;
}): Program {
  return {
    write: () => kv.put('user/ada', 'paid'),
    read: async () => new TextDecoder().decode((await kv.get('user/ada'))?.value),
  };
}
