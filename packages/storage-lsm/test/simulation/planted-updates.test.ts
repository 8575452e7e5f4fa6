// @boundaries-ignore one suite for all engines of the repository
import { describePlantedUpdates } from '../../../sim/test/engine-suites/atomic-updates.ts';
import { edit } from '../planted.ts';
import { lsmUpdates } from './atomic-updates.ts';

describePlantedUpdates(lsmUpdates, {
  'a stalled write is applied only after the stall': [
    'stall',
    edit(
      'store.ts',
      'let grownBytes = 0;',
      `if (isStalled) return this.#pressure.stallEnd().then(() => this.#writes.write(batch, options));
       let grownBytes = 0;`,
    ),
  ],
});
