/**
 * When the founders of a group that follows a ring may found it.
 *
 * Empty founders cannot tell a new group from one that has outlived them on the ring's other nodes. So
 * they first wait for a confirmed ring, and for its nodes to say that they lack the group. A silent node
 * is given about ten seconds, because it may not have been deployed with the group yet. That is a guess,
 * and only `bootstrap: false` makes it unnecessary.
 */
import type { NodeId } from '@ds/transport';
import { RaftNodeHandle } from '../node/open-node.ts';

/** In rounds of `REFRESH_MS`. */
const SILENT_NODE_ROUNDS = 33;

export class GroupFounding {
  readonly #node: RaftNodeHandle;
  readonly #confirmedNodes: () => readonly NodeId[] | undefined;
  /** The rounds in which this node has had a confirmed ring, but no group. */
  #rounds = 0;

  constructor(node: RaftNodeHandle, confirmedNodes: () => readonly NodeId[] | undefined) {
    this.#node = node;
    this.#confirmedNodes = confirmedNodes;
    RaftNodeHandle.driverOf(node).founding.mayBootstrap = () => this.#mayFound();
  }

  /** Call it once per round while this node has a confirmed ring, but no group. */
  tryAgain(): void {
    this.#rounds += 1;
    RaftNodeHandle.driverOf(this.#node).founding.tryBootstrap();
  }

  #mayFound(): boolean {
    const { self, transport } = this.#node.options;
    const { hasData } = RaftNodeHandle.driverOf(this.#node).founding;
    const nodes = this.#confirmedNodes();
    if (nodes === undefined) return false;
    if ([...nodes, ...transport.peers()].some((id) => hasData.get(id))) return false;

    const haveAllAnswered = nodes.every((id) => id === self || hasData.has(id));
    return this.#rounds >= (haveAllAnswered ? 1 : SILENT_NODE_ROUNDS);
  }
}
