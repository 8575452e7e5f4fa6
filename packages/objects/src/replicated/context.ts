/** The settings and collaborators that the parts of a replicated store share. */
import type { Clock } from '@ds/clock';
import type { View } from '@ds/hashring';
import type { NameNode } from './name-node.ts';
import type { Peers } from './peers.ts';

export interface Context {
  /** The store's id. */
  readonly store: string;
  readonly nameNode: NameNode;
  readonly peers: Peers;
  readonly view: () => View;
  readonly clock: Clock;
  readonly random: () => number;
  readonly replicas: number;
  readonly minReplicas: () => number;
  readonly chunkBytes: number;
  /** The data in one message: a multiple of the block size that the transport can carry. */
  readonly pieceBytes: number;
  readonly uploadTimeoutMs: number;
  readonly retentionMs: number;
  readonly lostAfterMs: number;
  readonly mayCollect?: ((signal: AbortSignal) => Promise<boolean>) | undefined;
}

/** The pieces in flight for one chunk, when reading or writing. */
export const WINDOW_PIECES = 4;
