/** LevelDB through classic-level, in its fastest encodings. */
import { peerVersion } from '../contender.ts';
import { loadClassicLevel } from './level-engine.ts';
import { runEngine } from './workload.ts';

await runEngine({
  name: 'classic-level',
  version: peerVersion('classic-level'),
  configuration: 'defaults (snappy), encoding "view", getSync, nextv of 1000',
  open: await loadClassicLevel(),
  compresses: true,
});
