/** LevelDB through classic-level. */
import { peerVersion } from '../contender.ts';
import { loadClassicLevel } from '../storage-lsm/level-engine.ts';
import { runEngine } from '../storage-lsm/workload.ts';

await runEngine({
  name: 'classic-level',
  version: peerVersion('classic-level'),
  configuration: 'defaults, encoding view',
  open: await loadClassicLevel(),
});
