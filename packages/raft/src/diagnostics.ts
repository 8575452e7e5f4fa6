/** Diagnostics channels named `ds:raft:<event>`. */
import { type DiagnosticsChannel, diagnosticsChannel } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Configuration } from './configuration/configuration.ts';
import type { RaftRole } from './interfaces/node.ts';

/**
 * The message type of each diagnostics channel `ds:raft:NAME`. `node` is the id of the publishing
 * member or client.
 */
export interface RaftDiagnostics {
  /** Role, term or leader has changed. */
  readonly change: {
    readonly node: NodeId;
    readonly role: RaftRole;
    readonly term: number;
    readonly leader: NodeId | undefined;
  };
  /** The active configuration has changed. It may not be committed yet. */
  readonly members: {
    readonly node: NodeId;
    readonly configuration: Configuration;
    readonly index: number;
  };
  /** The state machine has applied these entries. */
  readonly apply: {
    readonly node: NodeId;
    readonly firstIndex: number;
    readonly lastIndex: number;
  };
  /** One log sync has completed, covering a batch of writes. */
  readonly sync: { readonly node: NodeId; readonly elapsedMs: number };
  /** The log was compacted up to `index`. */
  readonly compact: { readonly node: NodeId; readonly index: number };
  /** The state machine was restored from a leader's snapshot. */
  readonly restore: { readonly node: NodeId; readonly index: number };
  /** The node has failed and stopped. */
  readonly failure: { readonly node: NodeId; readonly error: unknown };
  /** A member or client has raised an operator alert, which `onProblem` also receives. */
  readonly problem: { readonly node: NodeId; readonly problem: string };
}

function channel<E extends keyof RaftDiagnostics>(
  event: E,
): DiagnosticsChannel<RaftDiagnostics[E]> {
  return diagnosticsChannel(`ds:raft:${event}`);
}

/** Check `hasSubscribers` before publishing, to avoid allocating unused messages. */
export const diagnostics: {
  readonly [E in keyof RaftDiagnostics]: DiagnosticsChannel<RaftDiagnostics[E]>;
} = {
  change: channel('change'),
  members: channel('members'),
  apply: channel('apply'),
  sync: channel('sync'),
  compact: channel('compact'),
  restore: channel('restore'),
  failure: channel('failure'),
  problem: channel('problem'),
};
