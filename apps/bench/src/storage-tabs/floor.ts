/** A baseline for opening: a worker and one file of the origin private file system, without a store. */
import { measureInChromium, PAGE } from './chromium.ts';

await measureInChromium(
  'floor',
  { name: 'floor', version: '', configuration: 'starts a worker, which opens and reads one file' },
  `${PAGE}/floor-worker.ts`,
  `${PAGE}/floor.ts`,
);
