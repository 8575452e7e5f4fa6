/** The ways to bring a lost service back from an earlier state, on one simulated host. */
import type { Journal } from '@ds/journal';
import { backupRaftMember, forceNewCluster, openRaftLog, restoreRaftBackup } from '@ds/raft';
import { openRaftJournal } from '@ds/raft/journal';
import { openRing } from '@ds/raft/ring';
import type { NodeEnvironment } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import { restoreStores } from '../../src/admin.ts';
import type { MemberHandle } from '../../src/index.ts';
import { forceNewClusterOn } from '../../src/operator/backup/force-new-cluster.ts';
import { restoreClusterFrom } from '../../src/operator/backup/restore-cluster.ts';
import * as storesModule from '../../src/stores/host/host.ts';
import { openSimulated } from '../simulated-member.ts';

export interface Service extends Pick<NodeEnvironment, 'clock' | 'random'> {
  readonly journal: Journal<never>;
  readonly cluster?: MemberHandle;
  backup(): AsyncIterable<Uint8Array>;
}

export interface Recovery {
  readonly hasCluster: boolean;
  /** Whether it starts from an old copy of the disk, instead of a backup and an empty disk. */
  readonly isFromDisk: boolean;
  found(environment: NodeEnvironment): Promise<Service>;
  recover(environment: NodeEnvironment, backup: Uint8Array[]): Promise<Service>;
}

const ALONE = { self: 'a', members: ['a'], directory: 'data' };

async function openClusterOn(environment: NodeEnvironment, bootstrap: boolean): Promise<Service> {
  const cluster = await openSimulated(environment, { ...ALONE, bootstrap, storesModule });
  const { clock, random } = environment;
  return { clock, random, cluster, journal: cluster.journal, backup: () => cluster.backup() };
}

async function openJournalOn(
  { clock, random, transport, fileSystem }: NodeEnvironment,
  bootstrap: boolean,
  hasRing = false,
): Promise<Service> {
  const { members, directory } = ALONE;
  const shared = { clock, random, transport, fileSystem, members, segmentBytes: 2 ** 16 };
  const ring = hasRing
    ? await openRing({ ...shared, directory: 'ring', bootstrap: bootstrap || 'ring' })
    : undefined;
  const own = { directory, openStore: openLsmStore };
  const journal = await openRaftJournal(ring ? { ...own, ring } : { ...own, ...shared, bootstrap });
  return { clock, random, journal, backup: () => backupRaftMember(journal.member) };
}

function raftRestore(hasRing: boolean): Recovery {
  return {
    hasCluster: false,
    isFromDisk: false,
    found: (environment) => openJournalOn(environment, true, hasRing),
    async recover(environment, backup) {
      const { clock, random, fileSystem } = environment;
      const ports = { clock, random, fileSystem, onProblem() {} };
      await restoreRaftBackup({ ...ALONE, ...ports, read: () => backup });
      return openJournalOn(environment, false, hasRing);
    },
  };
}

export const RECOVERIES: Readonly<Record<string, Recovery>> = {
  restoreCluster: {
    hasCluster: true,
    isFromDisk: false,
    found: (environment) => openClusterOn(environment, true),
    async recover(environment, backup) {
      const options = { ...ALONE, file: 'backup', name: 'simulated' };
      await restoreClusterFrom(() => backup, environment.fileSystem, options, environment);
      const service = await openClusterOn(environment, false);
      await restoreStores(service.cluster!, { read: () => backup });
      return service;
    },
  },
  'forceNewCluster of a cluster': {
    hasCluster: true,
    isFromDisk: true,
    found: (environment) => openClusterOn(environment, true),
    async recover(environment) {
      await forceNewClusterOn(environment.fileSystem, { ...ALONE, name: 'simulated' }, environment);
      return openClusterOn(environment, false);
    },
  },
  restoreRaftBackup: raftRestore(false),
  "restoreRaftBackup of a ring's groups": raftRestore(true),
  'forceNewCluster of a Raft journal': {
    hasCluster: false,
    isFromDisk: true,
    found: (environment) => openJournalOn(environment, true),
    async recover(environment) {
      const { self, fileSystem, random } = environment;
      const identity = { self, clusterId: 'journal', segmentBytes: 2 ** 16 };
      const log = await openRaftLog({ ...identity, fileSystem, directory: 'data/log' });
      await forceNewCluster({ log, self, random });
      await log.close();
      return openJournalOn(environment, false);
    },
  },
};
