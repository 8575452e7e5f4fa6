/**
 * An empty node cannot tell a first start from a lost disk, so only `bootstrap: true` founds a store.
 * Without it the node waits for a peer that has the data, and says so.
 */
import { callable, type Fields, flag, invokeSafely } from '@ds/internal';

/** The options of the stores that are founded by their nodes together. */
export interface FoundingOptions {
  /**
   * Whether empty nodes may found a new store. Pass `true` only for the first start: without it, nodes
   * that have lost their disks wait for the data instead of serving an empty store. It has no effect on
   * a node with data. @default false
   */
  readonly bootstrap?: boolean | undefined;
  /**
   * Told when this node opens empty without `bootstrap`, and therefore waits. `status().problems` lists
   * the other problems. @default console.warn
   */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

export const FOUNDING_FIELDS: Fields<FoundingOptions> = { bootstrap: flag, onProblem: callable };

export const FIRST_START = 'a first start needs bootstrap: true';

/** Call it when an empty node has opened. */
export function reportIfWaiting(
  { bootstrap, onProblem = warn }: FoundingOptions,
  self: string,
  cluster: string,
): void {
  if (bootstrap) return;
  const waiting = `'${self}' is empty, and waits for a node with the data of '${cluster}'`;
  invokeSafely('replication', onProblem, `${waiting}; ${FIRST_START}`);
}

function warn(problem: string): void {
  console.warn(`@ds/replication: ${problem}`);
}
