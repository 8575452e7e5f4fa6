/**
 * Schedule actions as plain data. An action that does not apply is a no-op, so every subsequence of
 * a schedule is a valid schedule.
 */
import type { MemberChange } from '../../src/configuration/configuration.ts';

export type Action =
  /** Time passes until this node's timer is due: a leader's heartbeat, or an election. */
  | { readonly do: 'wake'; readonly node: string; readonly random: number }
  /** Acts on the oldest message in flight from one node to another. */
  | {
      readonly do: 'deliver' | 'drop' | 'double' | 'delay';
      readonly from: string;
      readonly to: string;
    }
  /** Completes the oldest writes on a slow disk. */
  | { readonly do: 'persist'; readonly node: string; readonly writes: number }
  /** Makes a snapshot received on a slow disk durable. */
  | { readonly do: 'stage'; readonly node: string }
  /** Power loss and immediate restart. The first `kept` unsynced writes survive. */
  | { readonly do: 'crash'; readonly node: string; readonly kept: number }
  /** Disconnects a node, dropping its messages in flight, or reconnects it. */
  | { readonly do: 'cut' | 'join'; readonly node: string }
  /** Suspends a host, stopping its clock, or resumes it. */
  | { readonly do: 'sleep' | 'rise'; readonly node: string }
  | { readonly do: 'propose' | 'read' | 'retry' | 'compact' | 'transfer'; readonly node: string }
  /** Registers another session, which may expire an existing one. */
  | { readonly do: 'visit'; readonly node: string }
  | { readonly do: 'change'; readonly node: string; readonly changes: readonly MemberChange[] };

export function describeAction(action: Action): string {
  const { do: verb, ...rest } = action;
  const changes = 'changes' in rest ? rest.changes.map(({ type, id }) => `${type} ${id}`) : [];
  const where = 'from' in rest ? `${rest.from} to ${rest.to}` : rest.node;
  const number = 'kept' in rest ? ` keeping ${rest.kept}` : '';
  return `${verb} ${where}${number} ${changes.join(', ')}`.trim();
}
