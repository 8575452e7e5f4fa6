/** Mutants of the outbox and of its backup, which `runWork` must detect. */
// @boundaries-ignore the test reaches into the store's protocol
import { Router } from '../../../raft-store/src/coordinator/router.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { StoreAttempt } from '../../../raft-store/src/coordinator/transaction.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { Relay } from '../../../raft-store/src/replica/relay.ts';
// @boundaries-ignore the store's tests plant their bugs in the same way
import { replacing } from '../../../raft-store/test/simulation/plant.ts';
import { Instant } from '../../src/stores/backup-source/point-in-time.ts';
import { runWork } from './scenario.ts';

export const WORK_PLANTS: Readonly<Record<string, ReturnType<typeof replacing>>> = {
  'a new leader relays the entries that its receipt covers': replacing(
    Relay.prototype,
    'firstUnrelayed',
    (sound) =>
      function (this: Relay, receipt) {
        return sound.call(this, { ...receipt, end: 0 });
      },
    runWork,
  ),
  'a second delivery does not notice the completion of the first': replacing(
    StoreAttempt.prototype,
    'claimOnce',
    () => async () => {},
    runWork,
  ),
  'a backup does not wait for the outboxes': replacing(
    Router.prototype,
    'describe',
    (sound) =>
      async function (this: Router, ...given) {
        return { ...(await sound.apply(this, given)), outboxEnd: 0 };
      },
    runWork,
  ),
  'a backup reads the journal before it pauses the stores': replacing(
    Instant,
    'take',
    (sound) => async (host, stores, hasState, signal) => {
      const early = await sound(host, [], hasState, signal);
      const instant = await sound(host, stores, false, signal);
      instant.state = early.state;
      return instant;
    },
    runWork,
  ),
  'a backup takes the journal from a later cut than the stores': replacing(
    Instant,
    'take',
    (sound) => async (host, stores, hasState, signal) => {
      const instant = await sound(host, stores, hasState, signal);
      instant.releaseState();
      await using late = await sound(host, stores, hasState, signal);
      [instant.state, late.state] = [late.state, undefined];
      return instant;
    },
    runWork,
  ),
};
