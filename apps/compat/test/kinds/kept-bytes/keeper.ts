/** The form of a row in the table of kept bytes. */
import type { Host } from '../../short-lives/lives.ts';

/** Returns a Buffer with this content, which is overwritten once the row has resolved. */
export type Lend = (content: string | Uint8Array) => Buffer;

/** Passes lent bytes to calls, and returns a function that reads what those have kept. */
export type Keeper = (host: Host, lend: Lend) => (() => unknown) | Promise<() => unknown>;

export type Keepers = Readonly<Record<string, Keeper>>;
