/** A node that opens the same journal with one call, and serves it to web processes. */
import { openRaftJournal } from '@ds/raft/journal';
import { openLsmStore } from '@ds/storage-lsm';
import { runNode } from './node.ts';

await runNode(({ ring, name, directory, segmentBytes }) =>
  openRaftJournal({ ring, name: name!, directory, segmentBytes, openStore: openLsmStore }),
);
