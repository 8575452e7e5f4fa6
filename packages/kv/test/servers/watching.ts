import { type Change, type Kv, textKv } from '../../src/index.ts';

function show(change: Change<string, string>): string {
  if (change.type === 'put') return `${change.key}=${change.value}`;
  return change.type === 'delete' ? `-${change.key}` : change.type;
}

/** Starts a watch. The result reads its next `count` changes as `key=value`, `-key` or the type. */
export function watching(kv: Kv, prefix = ''): (count: number) => Promise<string[]> {
  const changes = textKv(kv).watch(prefix)[Symbol.asyncIterator]();
  return async (count) => {
    const seen: string[] = [];
    while (seen.length < count) seen.push(show((await changes.next()).value));
    return seen;
  };
}

export const code = (expected: string): { code: string } => ({ code: expected });
