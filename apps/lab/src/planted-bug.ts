import type { RaftNode } from '@ds/raft';

/** The planted bug. It wraps a node, so `@ds/raft` itself is unchanged. */
export function plantBug(node: RaftNode): RaftNode {
  let confirmedTerm: number | undefined;
  const readIndex: RaftNode['readIndex'] = async (options) => {
    const { role, term, commitIndex } = node.status();
    // Wrong: the others may have elected a new leader since.
    if (term === confirmedTerm) return commitIndex;
    const index = await node.readIndex(options);
    if (role === 'leader') confirmedTerm = term;
    return index;
  };
  return new Proxy(node, {
    get(target, name) {
      const member = name === 'readIndex' ? readIndex : Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
