/**
 * Every command of an operator, for a cluster with the store 's' (index 'byN') and the queue 'jobs'.
 * The types require an entry for each operation, so a new one cannot be forgotten.
 */
import { toBase64 } from '@ds/internal';
import { drawInteger, drawOne, type Random } from '@ds/sim';
import { backupStores, restoreStores } from '../../src/admin.ts';
import type { MemberHandle } from '../../src/index.ts';
import type { Operations } from '../../src/operator/admin/cluster-operations.ts';
import { collect } from '../backup/contents.ts';
import type { Given } from '../stores/operator.ts';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';

export interface CommandContext {
  readonly cluster: SimulatedCluster;
  readonly member: MemberHandle;
  readonly random: Random;
  /** A member with a replica of the first shard of 's'. */
  readonly replica: string;
  /** Unused so far. */
  readonly name: string;
  run<Name extends keyof Operations>(name: Name, given: Given<Name>): Promise<void>;
}

export type Command = (context: CommandContext) => Promise<void>;

type Change =
  | ('alter' | 'cancel-alteration' | 'drain' | 'rebuild')
  | ('add-member' | 'begin-restore' | 'broker');
/** The scenario's own steps, and the later steps of a change. */
type Elsewhere =
  | ('grant' | 'ungrant' | 'revoke-token')
  | ('undrain' | 'remove-member' | 'finish-restore' | 'drop');
/** The scenario has no object store. */
type Omitted = `${string}-objects-restore`;

const store = 's';
const base64 = (text: string): string => toBase64(new TextEncoder().encode(text));
const [key, value, prefix] = [base64('p/operator'), base64('{"n":0}'), base64('p/')];

/** One request each, so a failure leaves nothing to undo. */
export const REQUESTS: Record<Exclude<keyof Operations, Change | Elsewhere | Omitted>, Command> = {
  status: ({ run }) => run('status', {}),
  list: ({ run }) => run('list', {}),
  tokens: ({ run }) => run('tokens', {}),
  audit: ({ run }) => run('audit', {}),
  get: ({ run }) => run('get', { store, key }),
  put: ({ run }) => run('put', { store, key, value }),
  delete: ({ run }) => run('delete', { store, key }),
  scan: ({ run }) => run('scan', { store, prefix }),
  query: ({ run }) => run('query', { store, index: 'byN', gte: 0 }),
  count: ({ run }) => run('count', { store, prefix }),
  export: ({ run }) => run('export', { store, prefix }),
  import: ({ run }) => run('import', { store, entries: [{ key, value, line: 1 }] }),
  'lost-writes': ({ run }) => run('lost-writes', { store }),
  'clear-lost-writes': ({ run }) => run('clear-lost-writes', { store }),
  'check-indexes': ({ run }) => run('check-indexes', { store, repair: true }),
  repair: ({ run }) => run('repair', { store }),
  promote: ({ run, replica }) => run('promote', { store, member: replica, shard: 0 }),
  'create-token': ({ run, name }) => run('create-token', { name, grants: ['read:key:k'] }),
  create: ({ run, name }) =>
    run('create', { store: name, definition: { topology: 'raft', replicas: 1 } }),
};

/** Several steps each, after which the service can work as before. */
export const CHANGES: Record<Change, Command> = {
  alter: ({ run, random, name }) => {
    const changes = drawOne(random, [
      { replicas: drawOne(random, [2, 3]) },
      { indexes: { [name]: { fields: 'n', prefix: 'p/' } } },
      { shards: drawOne(random, [1, 2, 2]) },
    ]);
    return run('alter', { store, changes });
  },
  async 'cancel-alteration'({ run, cluster, member, random }) {
    const altering = Promise.allSettled([member.stores.alter(store, { shards: 3 })]);
    await cluster.world.runFor(drawInteger(random, 10, 400));
    // It is refused once the alteration has passed its commit point.
    await run('cancel-alteration', { store }).catch((error) => {
      if (error.code !== 'CLUSTER_UNSAFE_CHANGE') throw error;
    });
    await cluster.run(altering);
  },
  async drain({ run, replica }) {
    await run('alter', { store, changes: { replicas: 2 } });
    await run('drain', { member: replica });
    await run('undrain', { member: replica });
  },
  async rebuild({ run, replica }) {
    await run('alter', { store, changes: { replicas: 3 } });
    await run('rebuild', { store, member: replica, shard: 0 });
  },
  async 'add-member'({ run, cluster, name }) {
    cluster.start(name);
    await run('add-member', { member: name });
    await run('remove-member', { member: name, wait: true });
    cluster.world.crash(name, { disk: 'lost' });
  },
  async 'begin-restore'({ run, cluster, member, name }) {
    const chunks = await cluster.run(collect(backupStores(member, { stores: [store] })));
    await cluster.run(restoreStores(member, { read: () => chunks, rename: { [store]: name } }));
    await run('drop', { store: name });
  },
  async broker({ run, cluster, random }) {
    await run('broker', { queue: 'jobs', method: 'pause', args: [] });
    await cluster.world.runFor(drawInteger(random, 0, 800));
    await run('broker', { queue: 'jobs', method: 'resume', args: [] });
  },
};
