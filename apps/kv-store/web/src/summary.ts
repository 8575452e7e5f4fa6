/** Says in words whether the cluster takes writes, and what it is waiting for. */
import { leaderOf, quorumOf } from '../../src/demo/quorum.ts';
import type { DemoState, NodeView } from '../../src/demo/state.ts';

export interface Summary {
  readonly title: string;
  readonly detail: string;
  readonly tone: '' | 'good' | 'warn' | 'bad';
}

const NUMBERS: Readonly<Record<number, string>> = { 3: 'three', 4: 'four', 5: 'five' };

export function summarize({ nodes, phase }: Pick<DemoState, 'nodes' | 'phase'>): Summary {
  if (phase === 'starting') {
    return { title: 'The nodes are starting', detail: 'Three processes, one cluster.', tone: '' };
  }
  const { voters, missing, hasMajority } = quorumOf(nodes);
  const changing = nodes.find(({ change }) => change !== undefined);
  if (!hasMajority) {
    const also = changing ? `, and so does ${changeOf(changing)}` : '';
    const rule = `A write needs a majority of the ${voters.length} voters${also}.`;
    return {
      title: 'No majority: writes wait',
      detail: `${missing.map(conditionOf).join(', ')}. ${rule} Bring one back.`,
      tone: 'bad',
    };
  }

  const leader = leaderOf(nodes);
  if (leader === undefined) {
    return {
      title: 'Electing a new leader',
      detail: 'Writes pause briefly; clients retry automatically.',
      tone: 'warn',
    };
  }

  const term = `${leader.id} is the leader in term ${leader.status?.term}.`;
  const progress = changing ? ` ${progressOf(changing)}` : '';
  if (missing.length > 0) {
    const who =
      missing.length > 1 ? `${missing.length} nodes are unavailable` : conditionOf(missing[0]!);
    const majority = `${voters.length - missing.length} of ${voters.length} voters are a majority`;
    return {
      title: `${who}, and writes continue`,
      detail: `${term} ${majority}, so nothing is lost.${progress}`,
      tone: 'warn',
    };
  }
  if (changing !== undefined) {
    const isStuck = remedyFor(changing) !== undefined && changing.change?.kind === 'joining';
    return {
      title: isStuck
        ? `${conditionOf(changing)}, and writes continue`
        : `${changing.id} is ${changing.change?.kind}`,
      detail: `${term}${progress}`,
      tone: isStuck ? 'warn' : 'good',
    };
  }
  return {
    title: `All ${NUMBERS[voters.length] ?? voters.length} nodes are healthy`,
    detail: `${term} Kill it: the cluster fails over, and nothing is lost.`,
    tone: 'good',
  };
}

/** The button that brings the node back, unless it needs none. */
export function remedyFor({ state }: NodeView): 'Restart' | 'Rejoin' | undefined {
  if (state === 'cut off') return 'Rejoin';
  return state === 'killed' || state === 'stopped' ? 'Restart' : undefined;
}

export function conditionOf(node: NodeView): string {
  return `${node.id} is ${remedyFor(node) === 'Restart' ? 'down' : node.state}`;
}

function changeOf({ id, change }: NodeView): string {
  return `${change?.kind === 'joining' ? 'adding' : 'removing'} ${id}`;
}

/** How a membership change stands while a majority is up. */
function progressOf(node: NodeView): string {
  const { id, change } = node;
  const remedy = remedyFor(node);
  if (change?.kind === 'joining' && remedy !== undefined) {
    return `${id} cannot join until it is back: press ${remedy}, or Remove.`;
  }
  if (change?.problem !== undefined) {
    return `The demo keeps retrying ${changeOf(node)}: ${change.problem}.`;
  }
  if (change?.kind === 'joining') return `${id} catches up first, then becomes a voter.`;
  return `The others are committing the removal of ${id}.`;
}
