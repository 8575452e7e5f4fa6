/** LevelDB through classic-level. */
import { peerVersion } from '../contender.ts';
import { runEngine } from '../storage-lsm/workload.ts';
import { loadClassicLevel } from './level-engine.ts';

await runEngine({
  name: 'classic-level',
  version: peerVersion('classic-level'),
  configuration: 'defaults, encoding view',
  open: await loadClassicLevel(),
});
