/** Textbook two-phase commit with cooperative termination. It never disagrees, but it can block. */
import type { Protocol } from './commit-simulation.ts';

export const twoPhaseCommit: Protocol = {
  async coordinate(node) {
    const votes = await node.ask(node.participants, 'prepare');
    node.enter(votes.every((vote) => vote === 'prepared') ? 'committed' : 'aborted');
    await node.announceDecision();
  },

  async terminate(node) {
    const states = await node.ask(node.peers, 'state?');
    if (states.includes('committed')) node.enter('committed');
    else if (states.includes('aborted')) node.enter('aborted');
    // Otherwise an unreachable node may have decided either way, so this one must wait.
  },
};
