/** Warnings about how a program uses its member. Unlike alerts, they do not stay open. */
import { RaftNodeHandle } from '../../node/open-node.ts';
import { ObjectMachine } from '../state/object-machine.ts';
import type { StateHolder } from '../state/state-holder.ts';

/**
 * The state size that causes a warning, per millisecond of the election timeout. The slowest state to
 * serialize, one wide object, takes about 10 MB/s, so its snapshot then blocks for over half the timeout.
 */
const STATE_BYTES_PER_TIMEOUT_MS = 6_000;

export function warn(node: RaftNodeHandle, problem: string): void {
  const { alerts } = RaftNodeHandle.driverOf(node);
  alerts.raise(' warning', problem);
  alerts.clear(' warning');
}

/** Returns a function that warns, at most once, of an object so large that a snapshot may depose a leader. */
export function stateSizeCheck(node: RaftNodeHandle, holder: StateHolder): () => void {
  const maxBytes = node.options.electionTimeoutMs * STATE_BYTES_PER_TIMEOUT_MS;
  let hasWarned = false;
  return () => {
    if (hasWarned || !(holder instanceof ObjectMachine)) return;
    const isAlone = node.status().members.every((id) => id === node.self);
    if (isAlone || !holder.hasOutgrown(maxBytes)) return;
    hasWarned = true;
    warn(
      node,
      `the state has more than ${maxBytes / 1e6} MB of JSON. Each snapshot of a plain object blocks the process, and one that outlasts electionTimeoutMs causes an election; keep a large state in a store, with the option openStore`,
    );
  };
}
