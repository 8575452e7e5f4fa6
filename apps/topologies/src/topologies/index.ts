import type { Topology } from '../topology.ts';
import { lastWriteWins } from './last-write-wins.ts';
import { leaderless } from './leaderless.ts';
import { raft } from './raft.ts';
import { single } from './single.ts';

/** In the order of the table. */
export const TOPOLOGIES: readonly Topology[] = [single, raft, leaderless, lastWriteWins];
