/** Planted bugs of the chain. */
import { Calls } from '../../src/chain/calls.ts';
import { Lease } from '../../src/chain/lease.ts';
import { ChainNode } from '../../src/chain/node.ts';
import { type Mutants, replacing } from '../mutants.ts';
import { RECOVERY } from './recovery.ts';
import { runChain } from './scenario.ts';
import { FAULTS } from './schedules.ts';

export const CHAIN: Mutants = {
  simulate: runChain,
  scripted: Object.values({ ...FAULTS, ...RECOVERY }),
  plants: {
    'a lease never expires': replacing(Lease, 'isValid', () => () => true),
    'a removal does not wait out the lease': replacing(Lease, 'hasWaitedOut', () => () => true),
    'a removal waits out half of the lease': replacing(
      Lease,
      'renew',
      (sound) =>
        function (this: Lease, view, startedAt) {
          sound.call(this, { ...view, revokedMs: view.revokedMs * 0.5 }, startedAt);
        },
    ),
    'a lease stands still during a suspend': replacing(
      Lease,
      'renew',
      (sound) =>
        function (this: Lease, view, startedAt) {
          sound.call(this, view, { ...startedAt, wallMs: Number.POSITIVE_INFINITY });
        },
    ),
    'a dirty key is read without asking the tail': replacing(Calls, 'isDirty', () => () => false),
    'a node commits what its successor has synced': replacing(
      ChainNode,
      'commitPosition',
      (sound) =>
        function (this: ChainNode) {
          return this.index === 0 ? sound.call(this) : this.log.durable;
        },
    ),
    'a lost disk goes unnoticed': replacing(ChainNode, 'hasLostData', () => () => false),
    'an empty or restarted member serves reads before its log is complete': replacing(
      ChainNode,
      'holdsData',
      () =>
        function (this: ChainNode) {
          return this.index >= 0;
        },
    ),
    'a truncated write always counts as unacknowledged': replacing(
      ChainNode,
      'isUnacknowledged',
      () => () => true,
    ),
    'a node is promoted before it has caught up': replacing(
      ChainNode,
      'hasCaughtUp',
      () => () => true,
    ),
  },
};
