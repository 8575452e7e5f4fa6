/** Says in words whether the cluster takes writes, and what it is waiting for. */
import { leaderOf, quorumOf } from '../../src/demo/quorum.ts';
import { type DemoState, type NodeView, TOO_FEW_NODES } from '../../src/demo/state.ts';

export interface Summary {
  readonly title: string;
  readonly detail: string;
  readonly tone: '' | 'good' | 'warn' | 'bad';
}

const NUMBERS: Readonly<Record<number, string>> = {
  1: 'one',
  2: 'two',
  3: 'three',
  4: 'four',
  5: 'five',
};

export function summarize({ nodes, phase, load }: DemoState): Summary {
  if (phase === 'starting') {
    return { title: 'The nodes are starting', detail: 'Three processes, one cluster.', tone: '' };
  }
  const { voters, missing, lacking, hasMajority } = quorumOf(nodes);
  const changing = nodes.find(({ change }) => change !== undefined);
  const remedies = missing.flatMap((node) => remedyFor(node) ?? []);
  if (!hasMajority) {
    const also = changing ? `, and so does ${changeOf(changing)}` : '';
    const rule = `A write needs a majority of the ${voters.length} voters${also}.`;
    // The other missing nodes are starting.
    const needed = lacking - (missing.length - remedies.length);
    const choice = remedies.join(needed < remedies.length ? ', or ' : ', and ');
    const advice = needed > 0 ? ` Bring ${NUMBERS[needed]} back: ${choice}.` : '';
    return {
      title: 'No majority: writes wait',
      detail: `${missing.map(conditionOf).join(', ')}. ${rule}${advice}`,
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
  const progress = changing ? ` ${progressOf(changing, remedies.join(', or '))}` : '';
  const isWriting = load !== 'off' || phase === 'importing';
  const writes = isWriting ? 'writes continue' : 'writes are still possible';
  if (missing.length > 0) {
    const who =
      missing.length > 1 ? `${missing.length} nodes are unavailable` : conditionOf(missing[0]!);
    const majority = `${voters.length - missing.length} of ${voters.length} voters are a majority`;
    return {
      title: `${who}, and ${writes}`,
      detail: `${term} ${majority}, so nothing is lost.${progress}`,
      tone: 'warn',
    };
  }
  if (changing !== undefined) {
    const isStuck = remedyFor(changing) !== undefined && changing.change?.kind === 'joining';
    return {
      title: isStuck
        ? `${conditionOf(changing)}, and ${writes}`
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

/** What the user does to bring the node back, unless it needs nothing. */
export function remedyFor({ id, state, pid }: NodeView): string | undefined {
  if (state === 'cut off') return `press Rejoin on ${id}`;
  if (state === 'silent') return `run kill -CONT ${pid}`;
  return state === 'killed' || state === 'stopped' ? `press Restart on ${id}` : undefined;
}

export function conditionOf({ id, state }: NodeView): string {
  return `${id} is ${state === 'killed' || state === 'stopped' ? 'down' : state}`;
}

function changeOf({ id, change }: NodeView): string {
  return `${change?.kind === 'joining' ? 'adding' : 'removing'} ${id}`;
}

/** How a membership change stands while a majority is up. */
function progressOf(node: NodeView, remedies: string): string {
  const { id, change } = node;
  const remedy = remedyFor(node);
  if (change?.kind === 'joining' && remedy !== undefined) {
    return `${id} cannot join until it is back: ${remedy}, or remove it.`;
  }
  if (change?.problem !== undefined) {
    if (change.problem === TOO_FEW_NODES && remedies !== '') {
      return `Too few nodes are up for ${changeOf(node)}: ${remedies}.`;
    }
    return `The demo keeps retrying ${changeOf(node)}: ${change.problem}.`;
  }
  if (change?.kind === 'joining') return `${id} catches up first, then becomes a voter.`;
  return `The others are committing the removal of ${id}.`;
}
