/** Planted bugs of recovery, which the operator scenario of apps/topologies must catch. */
import { Attempt } from '../../src/moves/attempt.ts';
import { Mover } from '../../src/moves/mover.ts';
import { Monitor } from '../../src/routing/monitor.ts';
import { type Plant, replacing } from '../mutants.ts';

const skipped = () => async (): Promise<void> => {};

export const RECOVERY_PLANTS: Readonly<Record<string, Plant>> = {
  'advances no watermark': replacing(Monitor, 'confirmWrite', skipped),
  'lets a mover settle an empty or restored shard': replacing(Monitor, 'audit', skipped),
  'lists no losses': replacing(
    Attempt,
    'update',
    (sound) =>
      function (this: Attempt, change) {
        return sound.call(this, (map) => ({ ...change(map), losses: [] }));
      },
  ),
  'reports no shard that it refuses': replacing(Monitor, 'record', () => () => {}),
  'cannot cancel a change': replacing(Mover, 'cancel', skipped),
};
