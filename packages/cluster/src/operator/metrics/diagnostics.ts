/** Subscribes to the diagnostics channels of `@ds/raft`. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { RaftDiagnostics } from '@ds/raft';

/** Calls `listener` for the events of members named `self`, until the result is called. */
export function onRaftEvent<E extends keyof RaftDiagnostics>(
  event: E,
  self: string,
  listener: (message: RaftDiagnostics[E]) => void,
): () => void {
  const filter = (published: unknown): void => {
    const message = published as RaftDiagnostics[E];
    if (message.node === self) listener(message);
  };
  subscribe(`ds:raft:${event}`, filter);
  return () => void unsubscribe(`ds:raft:${event}`, filter);
}
