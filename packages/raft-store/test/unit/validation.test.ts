import { sweepValidation } from '@ds/internal/sweep';
import { createRaftGroups } from '@ds/raft/kv';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as exported from '../../src/index.ts';

sweepValidation(exported, {
  RaftStoreError: 'constructed only by the package',
  openRaftStore: {
    args: () => {
      const transport = new MemoryNetwork().join('a');
      const disk = {
        fileSystem: new MemoryFileSystem(),
        directory: 'data',
        openStore: async () => new MemoryStore(),
      };
      // A port is checked as a whole, so its methods are inherited, where the sweep leaves them alone.
      const groups = Object.create(
        createRaftGroups({ clusterId: 'test', bootstrap: true, transport, ...disk }),
      );
      return [{ name: 's', members: ['a'], transport, groups, shards: 1, encoding: 'json' }];
    },
    close: (store: exported.RaftStoreHandle<unknown>) => store.close(),
  },
});
