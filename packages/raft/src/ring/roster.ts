/**
 * The replicated state of `openRing`.
 *
 * Each change raises the epoch by 1. The last few rosters are kept, so that a node which misses one
 * can still tell which of its keys have stayed.
 *
 * Every command is idempotent.
 */
import { MAX_VIEW_HISTORY } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Roster } from './confirmed-ring.ts';

export interface RosterState {
  /** 0 until the first leader has added the members. */
  epoch: number;
  nodes: NodeId[];
  down: NodeId[];
  earlier: Roster[];
  /** Nodes whose admission was lost with a leader, and that the next one must add again. */
  joining: NodeId[];
  /** Nodes that have left the ring, and that the leader must still remove from the Raft group. */
  leaving: NodeId[];
}

export type RosterCommand =
  /** From the leader: these voters are not in the ring yet. */
  | { readonly type: 'add'; readonly ids: readonly NodeId[] }
  /** From the leader, or a node that hands keys over: the complete list of nodes without keys. */
  | { readonly type: 'down'; readonly ids: readonly NodeId[] }
  /** From a node whose admission was interrupted. */
  | { readonly type: 'join'; readonly id: NodeId }
  /** From any node: takes the keys of a node away, and asks the leader to remove it. */
  | { readonly type: 'leave'; readonly id: NodeId }
  /** From the leader: the node is out of the Raft group. */
  | { readonly type: 'left'; readonly id: NodeId }
  /** Changes nothing. It is a command because a removed node can no longer read its own state. */
  | { readonly type: 'poll' };

export const EMPTY_ROSTER: RosterState = {
  epoch: 0,
  nodes: [],
  down: [],
  earlier: [],
  joining: [],
  leaving: [],
};

/** Returns the nodes that are still leaving. */
export function applyToRoster(roster: RosterState, command: RosterCommand): readonly NodeId[] {
  const { nodes, down, joining, leaving } = roster;
  if (command.type === 'add') {
    const added = command.ids.filter((id) => !nodes.includes(id) && !leaving.includes(id));
    change(roster, [...nodes, ...added], down);
    roster.joining = joining.filter((id) => !added.includes(id));
  } else if (command.type === 'join') {
    if (![...nodes, ...joining, ...leaving].includes(command.id)) joining.push(command.id);
  } else if (command.type === 'down') {
    change(roster, nodes, command.ids);
  } else if (command.type === 'leave') {
    const rest = nodes.filter((id) => id !== command.id);
    if (rest.length === 0) {
      throw new RangeError(`'${command.id}' is the last node of the ring; close it instead`);
    }
    change(roster, rest, down);
    roster.joining = joining.filter((id) => id !== command.id);
    if (!leaving.includes(command.id)) leaving.push(command.id);
  } else if (command.type === 'left') {
    roster.leaving = leaving.filter((id) => id !== command.id);
  }
  return roster.leaving;
}

function change(roster: RosterState, nodes: NodeId[], silent: readonly NodeId[]): void {
  const down = nodes.filter((id) => silent.includes(id));
  if (JSON.stringify([nodes, down]) === JSON.stringify([roster.nodes, roster.down])) return;
  const { epoch } = roster;
  // The empty roster of epoch 0 has no ring.
  const replaced = epoch === 0 ? [] : [{ epoch, nodes: roster.nodes, down: roster.down }];
  const earlier = [...roster.earlier, ...replaced].slice(1 - MAX_VIEW_HISTORY);
  Object.assign(roster, { epoch: epoch + 1, nodes, down, earlier });
}
