/**
 * Textbook three-phase commit. It never blocks, because it treats a silent node as crashed. In a
 * partition that assumption is false, and the two sides can decide differently.
 */
import type { CommitNode, Protocol } from './commit-simulation.ts';

export const threePhaseCommit: Protocol = {
  async coordinate(node) {
    const votes = await node.ask(node.participants, 'prepare');
    const isUnanimous = votes.every((vote) => vote === 'prepared');
    if (isUnanimous) await precommitAndCommit(node);
    else node.enter('aborted');
    await node.announceDecision();
  },

  /** The first participant to time out takes over as the coordinator. */
  async terminate(node) {
    const replies = await node.ask(node.participants, 'state?');
    const states = [node.state, ...replies];
    if (states.includes('aborted')) node.enter('aborted');
    else if (states.includes('committed')) node.enter('committed');
    else if (states.includes('precommitted')) await precommitAndCommit(node);
    // No node commits before all live ones have precommitted, so none can have committed.
    else node.enter('aborted');
    await node.announceDecision();
  },
};

async function precommitAndCommit(node: CommitNode): Promise<void> {
  node.enter('precommitted');
  // A participant that does not acknowledge is presumed to have crashed.
  await node.ask(node.participants, 'precommit');
  node.enter('committed');
}
