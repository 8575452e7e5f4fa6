/** The neighbors of one leader in the common layouts. Every leader must pass the same list. */
import { argument, show } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { nodeId, nodeIds } from './options.ts';

/** Every other node: one hop, and no node is needed to connect the others. */
export function allToAll(nodes: readonly NodeId[], self: NodeId): NodeId[] {
  indexOf('allToAll', nodes, self);
  return nodes.filter((id) => id !== self);
}

/** The first node is the hub, which relays between the others. */
export function star(nodes: readonly NodeId[], self: NodeId): NodeId[] {
  return indexOf('star', nodes, self) === 0 ? nodes.slice(1) : [nodes[0]!];
}

/** The previous and the next node. Changes travel both ways, so one failure splits nothing. */
export function ring(nodes: readonly NodeId[], self: NodeId): NodeId[] {
  const index = indexOf('ring', nodes, self);
  const adjacent = new Set([nodes.at(index - 1)!, nodes[(index + 1) % nodes.length]!]);
  return [...adjacent].filter((id) => id !== self);
}

function indexOf(layout: string, nodes: readonly NodeId[], self: NodeId): number {
  argument(`${layout}: nodes`, nodes, nodeIds);
  const index = nodes.indexOf(argument(`${layout}: self`, self, nodeId));
  if (index >= 0 && new Set(nodes).size === nodes.length) return index;
  throw new RangeError(
    `${layout}: nodes must be distinct and include ${show(self)}, got [${nodes}]`,
  );
}
