import { peerFile, peerVersion } from '../contender.ts';
import { measureInChromium } from './chromium.ts';

const name = 'idb-keyval';
await measureInChromium(
  name,
  { name, version: peerVersion(name), configuration: 'defaults' },
  peerFile(`${name}/dist/index.js`),
);
