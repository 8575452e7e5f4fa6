/**
 * Persists the member list, so that a run with `--data` restarts the previous run's members. Names
 * are never reused, because an empty node under an old name could vote twice in a term.
 */

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DemoError } from '@ds/demo';
import { retryWhileBusySync } from '@ds/internal/busy-files';

export interface NodeList {
  readonly ids: readonly string[];
  /** The number of the next node. */
  readonly next: number;
  /** The number of records that the nodes may hold. */
  readonly records: number;
}

/**
 * Reads the list in `directory`, or returns `size` new nodes if there is none.
 * @throws {DemoError} if the nodes may hold more than `records`, which the verification would reject
 */
export function readNodeList(
  directory: string,
  size: number,
  records: number,
): NodeList & { readonly isNew: boolean } {
  const path = nodeListPath(directory);
  if (!existsSync(path)) {
    const ids = Array.from({ length: size }, (_, index) => `n${index + 1}`);
    return { ids, next: size + 1, records, isNew: true };
  }
  const stored = JSON.parse(readFileSync(path, 'utf8')) as Partial<NodeList>;
  const { ids, next, records: held = 0 } = stored;
  if (!Array.isArray(ids) || ids.length === 0 || typeof next !== 'number') {
    throw new DemoError(`${path} is not a list of nodes: choose another --data DIR.`);
  }
  if (held > records) {
    throw new DemoError(
      `${directory} is from a run with ${held} records, and this run has only ${records}: ` +
        `pass --records ${held}, or choose another --data DIR.`,
    );
  }
  return { ids, next, records, isNew: false };
}

export function writeNodeList(directory: string, list: NodeList): void {
  const path = nodeListPath(directory);
  writeFileSync(`${path}.part`, `${JSON.stringify(list)}\n`);
  retryWhileBusySync(() => renameSync(`${path}.part`, path));
}

function nodeListPath(directory: string): string {
  return join(directory, 'nodes.json');
}
