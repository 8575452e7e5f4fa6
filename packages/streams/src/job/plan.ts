/**
 * Cuts a graph into stages. A source and the stateless nodes after it form a stage with the
 * source's partitions. Every stateful node runs in a stage that is partitioned by key, and its
 * inputs from other stages cross repartition streams. Edges lead only to later stages.
 */
import { murmur3 } from '@ds/hashring';
import type { GraphNode } from '../graph.ts';

export interface Stage {
  /** The id of its first node. */
  readonly id: number;
  readonly partitions: number;
  readonly nodes: GraphNode[];
  /** The source node, unless the stage is partitioned by key. */
  readonly source: GraphNode | undefined;
  readonly inputs: Edge[];
  readonly outputs: Edge[];
}

/** Carries the output of `node` from every task of one stage to every task of another. */
export interface Edge {
  readonly node: GraphNode;
  readonly from: Stage;
  readonly to: Stage;
}

const STATELESS = new Set(['map', 'filter', 'keyBy', 'sink']);

export function stagesOf(
  nodes: readonly GraphNode[],
  partitionsOf: (source: GraphNode | undefined) => number,
): Stage[] {
  const stages: Stage[] = [];
  const homes = new Map<GraphNode, Stage>();
  /** Nodes whose output is partitioned by its key. */
  const keyed = new Set<GraphNode>();
  const addStage = (id: number, source?: GraphNode): Stage => {
    const partitions = partitionsOf(source);
    stages.push({ id, partitions, source, nodes: [], inputs: [], outputs: [] });
    return stages.at(-1)!;
  };
  for (const node of nodes) if (node.source) homes.set(node, addStage(node.id, node));
  for (const node of nodes) {
    const indexes = node.inputs.map((input) => stages.indexOf(homes.get(input)!));
    let stage = homes.get(node) ?? stages[Math.max(...indexes)]!;
    const isStateful = !node.source && !STATELESS.has(node.kind);
    const isKeyed = node.inputs.every((input) => homes.get(input) !== stage || keyed.has(input));
    if (isStateful && !isKeyed) stage = addStage(node.id);
    if (!node.source && !node.repartitions && (isStateful || isKeyed)) keyed.add(node);
    homes.set(node, stage);
    stage.nodes.push(node);
    for (const input of node.inputs) {
      const from = homes.get(input)!;
      if (from === stage || stage.inputs.some((edge) => edge.node === input)) continue;
      const edge = { node: input, from, to: stage };
      from.outputs.push(edge);
      stage.inputs.push(edge);
    }
  }
  return stages;
}

export const partitionOf = (key: string, partitions: number): number =>
  partitions === 1 ? 0 : murmur3(key) % partitions;

export const taskName = (stage: Stage, partition: number): string => `${stage.id}.${partition}`;

/** Whether only unversioned tables feed the node, so that its timestamps are not event time. */
export function isTimeless({ source, inputs }: GraphNode): boolean {
  return source ? source.table && !source.versioned : inputs.every(isTimeless);
}
