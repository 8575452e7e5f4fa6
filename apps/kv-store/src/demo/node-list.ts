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
}

/** Reads the list in `directory`, or returns `size` new nodes if there is none. */
export function readNodeList(
  directory: string,
  size: number,
): NodeList & { readonly isNew: boolean } {
  const path = nodeListPath(directory);
  if (!existsSync(path)) {
    const ids = Array.from({ length: size }, (_, index) => `n${index + 1}`);
    return { ids, next: size + 1, isNew: true };
  }
  const { ids, next } = JSON.parse(readFileSync(path, 'utf8')) as Partial<NodeList>;
  if (!Array.isArray(ids) || ids.length === 0 || typeof next !== 'number') {
    throw new DemoError(`${path} is not a list of nodes: choose another --data DIR.`);
  }
  return { ids, next, isNew: false };
}

export function writeNodeList(directory: string, { ids, next }: NodeList): void {
  const path = nodeListPath(directory);
  writeFileSync(`${path}.part`, `${JSON.stringify({ ids, next })}\n`);
  retryWhileBusySync(() => renameSync(`${path}.part`, path));
}

function nodeListPath(directory: string): string {
  return join(directory, 'nodes.json');
}
